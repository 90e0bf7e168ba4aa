// Builds the guide's Next.js recipe with the packed SDK, and uses it as a customer.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { eventually, start } from "../../../agents/sdk-ts/test/process.mjs";
import { launch } from "../../console/chromium.mjs";

const { ADMIN_TOKEN, API_URL } = process.env;
const repo = join(import.meta.dirname, "../../..");
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("DEVART_")));
env.NEXT_TELEMETRY_DISABLED = "1";

// What a new application has already.
const OWN_FILES = {
  "app/layout.tsx": `export default function Layout({ children }: { children: React.ReactNode }) {
    return <html lang="en"><body>{children}</body></html>;
  }`,
  "app/session.ts": `import { cookies } from "next/headers";
    export const signedInCustomer = async () => (await cookies()).get("customer")?.value;`,
};

async function api(path, body) {
  const response = await fetch(`${API_URL}/api${path}`, {
    method: body ? "POST" : "GET",
    headers: { Authorization: `Bearer ${ADMIN_TOKEN}`, "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  assert.ok(response.ok, await response.clone().text());
  return response.json();
}

function build(cwd) {
  const run = (program, parameters, folder = cwd) =>
    String(execFileSync(program, parameters, { cwd: folder, env, stdio: ["ignore", "pipe", "inherit"] }));
  const guide = readFileSync(`${repo}/docs/guides/applications.md`, "utf8");
  const blocks = Object.fromEntries([...guide.matchAll(/```tsx?\n\/\/ (\S+)\n(.*?)```/gs)].map((it) => it.slice(1)));
  const recipe = Object.entries(blocks).filter(([name]) => name.startsWith("app/"));
  const files = { ...OWN_FILES, "app/Support.tsx": blocks["Support.tsx"], "agent.ts": blocks["agent.ts"] };
  for (const [name, code] of [...Object.entries(files), ...recipe]) {
    mkdirSync(dirname(`${cwd}/${name}`), { recursive: true });
    writeFileSync(`${cwd}/${name}`, code);
  }
  for (const name of ["package.json", "package-lock.json", ".npmrc"]) cpSync(`${import.meta.dirname}/${name}`, `${cwd}/${name}`);
  const archive = run("npm", ["pack", "--silent", "--pack-destination", cwd], `${repo}/agents/sdk-ts`).trim();
  run("npm", ["install", "--ignore-scripts", "--loglevel=error", `./${archive}`]);
  // This also checks the types of the guide's code.
  run("node_modules/.bin/next", ["build"]);
  const { transformSync } = createRequire(`${repo}/agents/examples/chat/`)("esbuild");
  writeFileSync(`${cwd}/agent.mjs`, transformSync(blocks["agent.ts"], { loader: "ts" }).code);
}

test("a customer confirms a refund, and reloads", async (t) => {
  const cwd = mkdtempSync(`${tmpdir()}/devart-nextjs-`);
  t.after(() => rmSync(cwd, { recursive: true }));
  build(cwd);
  const account = await api("/service-accounts", { name: "shop", role: "supervisor", scopes: ["tasks"] });
  const agent = await api("/agents/register", { name: "chat", capabilities: ["chat"] });
  writeFileSync(`${cwd}/.env.local`, `DEVART_API_URL=${API_URL}\nDEVART_SERVICE_KEY=${account.api_key}\n`);
  const run = (parameters, more) => start(t, "", process.execPath, parameters, { cwd, env: { ...env, ...more } });
  const processes = [
    run(["node_modules/.bin/next", "start", "--hostname", "127.0.0.1", "--port", "0"]),
    run(["agent.mjs"], { DEVART_API_URL: API_URL, DEVART_API_KEY: agent.api_key }),
  ];
  t.after(() => console.log(...processes.map((it) => it.output)));
  const [url] = await processes[0].prints(/http:\/\/127\.0\.0\.1:\d+/);

  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(60_000);
  const errors = [];
  page.on("pageerror", (error) => errors.push(error));
  assert.equal((await page.goto(url)).status(), 200);
  await page.getByText("Please sign in.").waitFor();

  await page.context().addCookies([{ name: "customer", value: "ada", url }]);
  await page.reload();
  await page.getByLabel("Message").fill('call refund {"order": "A-1"}');
  await page.keyboard.press("Enter");
  await page.getByText("Refund order A-1?").waitFor();
  await page.reload();
  await page.getByRole("button", { name: "Confirm" }).click();
  const answer = page.getByText("The tool returned: Order A-1 is refunded.");
  await answer.waitFor();
  await eventually(async () => (await api("/tasks?customer=ada")).items[0].status === "DONE");
  await page.reload();
  await answer.waitFor();
  assert.deepEqual(errors, []);

  const foreign = { method: "POST", headers: { Cookie: "customer=ada", "Sec-Fetch-Site": "cross-site" } };
  assert.equal((await fetch(`${url}/chats/support`, foreign)).status, 403);
});
