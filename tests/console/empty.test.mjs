// What pages say while there is nothing on them: what would be there, and a command that makes some.

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { after, test } from "node:test";
import { API_URL, ROOT, signedIn, sql } from "./surroundings.mjs";

const { DATABASE_URL, DEVART, SUPABASE_JWT_SECRET } = process.env;

/** By their places: what they say, and what is there once their command was pasted. */
const places = {
  "/": ["No recent activity"],
  "/inbox": ["Your inbox is empty", "Say hello"],
  "/tasks": ["No tasks yet", "Say hello"],
  "/issues": ["No issues or assignments yet"],
  "/workflows": ["No workflows yet", "research"],
  "/runs": ["No runs yet"],
  "/campaigns": ["No campaigns yet"],
  "/schedules": ["No schedules yet", "mornings"],
  "/agents": ["No agents yet", "worker"],
  "/tools?tab=servers": ["No tool servers yet", "*/delete_*"],
  "/sandboxes": ["No sandboxes yet"],
  "/models": ["No models yet", "qwen3"],
  "/keys": ["No keys yet", "laptop"],
  "/calls": ["No model calls yet"],
  "/services": ["No services yet", "my-model"],
  "/services?tab=budgets": ["No additional budgets", "$100.00"],
  "/costs": ["No spending in this period"],
  "/costs?tab=ledger": ["No charges yet"],
  "/knowledge": ["No documents yet", "docs/guides/workflows.md"],
  "/marketplace": ["No published items yet", "acme/research"],
  "/health?tab=dead": ["No dead letters"],
  "/health?tab=github": ["No GitHub webhooks yet"],
  "/health?tab=alerts": ["No alerts in the last 30 days", "Approval requested"],
  "/webhooks": ["No webhook endpoints yet", "example.org/hook"],
  "/audit": ["No changes yet", "research"],
  "/settings?tab=accounts": ["No service accounts yet", "reports"],
};

/** These need more than an API, and have tests of their own. */
const ELSEWHERE = /devart (demo|sandbox)/;

// Tables draw only the rows in sight, and one command imports all of docs/.
const page = await signedIn("admin", "/", { viewport: { width: 1440, height: 4000 } });
sql("truncate devart.audit_log");

const main = page.getByRole("main");

/** As links do: to load the console each time costs more than to look at it. */
function go(place) {
  return page.evaluate((place) => history.pushState(null, "", place), place);
}

/** A folder in which devart is set up, as far as its commands can tell. */
const folder = mkdtempSync(`${tmpdir()}/devart-`);
after(() => rmSync(folder, { recursive: true }));
mkdirSync(`${folder}/.devart/bin`, { recursive: true });
symlinkSync(DEVART, `${folder}/.devart/bin/devart`);
for (const name of ["agents", "docs"]) symlinkSync(`${ROOT}/${name}`, `${folder}/${name}`);
const record = { DATABASE_URL, SUPABASE_JWT_SECRET, API_URL };
const lines = Object.entries(record).map(([name, value]) => `export ${name}='${value}'\n`);
writeFileSync(`${folder}/.devart/env`, lines.join(""));

function paste(command) {
  const env = { ...process.env, DEVART_ROOT: folder };
  return execFileSync("bash", ["-ec", command], { cwd: folder, env, encoding: "utf8" });
}

test("each page without anything on it has a command, which works when pasted", async () => {
  const commands = new Set();
  for (const [place, [title]] of Object.entries(places)) {
    await go(place);
    const nothing = main.locator("div:has(> h2):has(pre)").filter({ hasText: title });
    commands.add(await nothing.locator("pre").innerText());
  }
  for (const command of commands) {
    if (!ELSEWHERE.test(command)) paste(command);
  }
  await page.reload();
  for (const [place, [, made]] of Object.entries(places)) {
    if (made === undefined) continue;
    await go(place);
    await main.getByText(made).first().waitFor();
  }
});
