// The chat example as a customer uses it. chat.rs provides the API, the gateway and the provider.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { buffer, text } from "node:stream/consumers";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { eventually, start } from "../../agents/sdk-ts/test/process.mjs";
import { launch } from "../console/chromium.mjs";
import { watch } from "../console/failures.mjs";

const NIGHTLY = { skip: process.env.PART === "small" && "it runs in the nightly lane" };

const { ADMIN_TOKEN, DEVART, DEVART_API_URL, GATEWAY_URL, PROVIDER_URL, PYTHON } = process.env;
const cwd = fileURLToPath(new URL("../../agents/examples/chat", import.meta.url));
const screenshots = fileURLToPath(new URL("../../.devart/screenshots", import.meta.url));

const MESSAGE = "My <b>kettle</b> leaks. I would like a refund.";
const REFUNDED = "Order A-1001 is refunded. The money will be back in your account within five days.";
const PHOTO = Buffer.from("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==", "base64");

Object.assign(process.env, { DEVART_TOKEN: "", DEVART_MODEL: "mock", MOCK_DELAY_MS: "0", COURIER_SECONDS: "3600", PORT: "0" });

// A clone's `.devart`, as `make up` leaves it.
const root = mkdtempSync(`${tmpdir()}/devart-chat-`);
mkdirSync(`${root}/.devart/bin`, { recursive: true });
symlinkSync(DEVART, `${root}/.devart/bin/devart`);
symlinkSync(fileURLToPath(new URL("../../dev", import.meta.url)), `${root}/dev`);
writeFileSync(`${root}/.devart/env`, `API_URL=${DEVART_API_URL}\n`);

let browser;
before(async () => (browser = await launch()));
after(async () => {
  await browser.close();
  rmSync(root, { recursive: true });
});

async function api(path, body) {
  const response = await fetch(`${DEVART_API_URL}/api${path}`, {
    method: body ? "POST" : "GET",
    headers: { Authorization: `Bearer ${ADMIN_TOKEN}`, "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  assert.ok(response.ok, await response.clone().text());
  return response.json();
}

/** A link to the gateway that can stall before a word, so that "in the middle" needs no timing. */
async function slowLink(t) {
  const link = {};
  const server = createServer(async (request, response) => {
    const { method, headers, url } = request;
    const reply = await fetch(GATEWAY_URL + url, { method, headers, body: await buffer(request) });
    response.writeHead(reply.status, Object.fromEntries(reply.headers));
    for (const event of (await reply.text()).split(/(?<=\n\n)/)) {
      if (link.stallsAt && event.includes(link.stallsAt)) {
        link.stallsAt = undefined;
        await new Promise((resolve) => (link.resume = resolve));
      }
      response.write(event);
    }
    response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return Object.assign(link, { url: `http://127.0.0.1:${server.address().port}` });
}

/** A new customer's page, which must throw no error. */
async function visit(t, site) {
  const context = await browser.newContext({ viewport: { width: 900, height: 900 } });
  const page = watch(await context.newPage());
  page.setDefaultTimeout(60_000);
  const errors = [];
  page.on("pageerror", (error) => errors.push(error));
  t.after(async () => {
    await context.close();
    assert.deepEqual(errors, []);
  });
  await page.goto(site);
  const button = (name) => page.getByRole("button", { name, exact: true });
  const shows = async (...expected) => {
    const deadline = Date.now() + 60_000;
    const texts = page.locator(".text, .tool summary, .status span, [role=alert]");
    // A resumed answer is drawn again from its start, so a second reading could differ.
    let shown;
    await eventually(async () => String((shown = await texts.allTextContents())) === String(expected) || Date.now() > deadline);
    assert.deepEqual(shown, expected);
  };
  const send = async (message) => {
    await page.getByRole("textbox", { name: "Message" }).fill(message);
    await button("Send").click();
  };
  return { page, button, shows, send };
}

test("the example needs no message store", async (t) => {
  const link = await slowLink(t);
  const account = await api("/service-accounts", { name: "backend", role: "supervisor", scopes: ["tasks"] });
  const { api_key } = await api("/agents/register", { name: "support", capabilities: ["chat"] });
  execFileSync(process.execPath, ["build.mjs"], { cwd });
  const run = (file, more) => start(t, "", process.execPath, [file], { cwd, env: { ...process.env, ...more } });
  const agents = [];
  const startAgent = () => agents.push(run("dist/agent.js", { DEVART_API_KEY: api_key, DEVART_GATEWAY_URL: link.url }));
  t.after(() => console.log(...agents.map((it) => it.output)));
  startAgent();
  const [site] = await run("dist/server.js", { DEVART_SERVICE_KEY: account.api_key }).prints(/http:\S+/);
  const refunds = () => agents.flatMap((it) => it.output.match(/(?<=^Refunded order ).*/gm) ?? []);

  await t.test("the text appears once, the refund happens once, and each call is paid once", async (t) => {
    const { page, button, shows, send } = await visit(t, site);
    await page.getByLabel("Attach").setInputFiles({ name: "kettle.png", mimeType: "image/png", buffer: PHOTO });
    await button("Remove kettle.png").waitFor();
    await send(MESSAGE);
    await page.getByLabel("Which order should I refund?").fill("A-1001");
    await button("Reply").click();
    await page.getByRole("definition").getByText("A-1001", { exact: true }).waitFor();
    assert.deepEqual(refunds(), []);
    await page.screenshot({ path: `${screenshots}/chat.png` });
    link.stallsAt = "money";
    await button("Confirm").click();

    // The customer reloads in the middle of a sentence, and then the agent is killed.
    const calls = [MESSAGE, "ask customer: Done", "refund: Done"];
    await shows(...calls, "Order A-1001 is refunded. The");
    await page.reload();
    await shows(...calls, "Order A-1001 is refunded. The");
    agents[0].child.kill("SIGKILL");
    await agents[0].closed;
    const [{ lease_expires_at }] = (await api("/tasks")).items;
    assert.ok(!lease_expires_at || Date.parse(lease_expires_at) <= Date.now() + 10_000);
    await page.getByText("Reconnecting to the agent").waitFor();
    startAgent();
    const [download] = await Promise.all([page.waitForEvent("download"), button("Download refund.txt").click()]);
    assert.match(await text(await download.createReadStream()), /A-1001/);

    // Only the tool's result has the amount.
    await send("How much do I get?");
    const transcript = [...calls, REFUNDED, "How much do I get?", "You get €49 back."];
    await shows(...transcript);
    await button("Stop").waitFor({ state: "detached" });
    await page.reload();
    await shows(...transcript);
    await page.getByAltText("kettle.png").evaluate((image) => image.decode());
    await page.screenshot({ path: `${screenshots}/chat-reloaded.png` });

    assert.deepEqual(refunds(), ["A-1001"]);
    const { items: turns } = await api("/tasks");
    assert.deepEqual(turns.map((it) => [it.status, it.attempt]), [["DONE", 1], ["DONE", 4]]);
    const { items: modelCalls } = await api(`/model-calls?customer=${turns[0].customer}`);
    assert.equal(modelCalls.filter((it) => Number(it.cost_usd) > 0).length, 4);
    assert.equal((await (await fetch(`${PROVIDER_URL}/served`)).json()).calls, 4);

    // Another customer gets neither the chat nor a token.
    const chat = `${site}/chats/${new URL(page.url()).searchParams.get("chat")}`;
    assert.deepEqual((await (await fetch(chat)).json()).turns, []);
    const refused = await fetch(`${chat}?task=${turns[0].id}`, { method: "POST", headers: { Origin: site } });
    assert.equal(refused.status, 404);
  });

  await t.test("a stopped turn keeps its refund, and its running tool ends", async (t) => {
    const { page, button, shows, send } = await visit(t, site);
    link.stallsAt = "money";
    await send("Refund A-2");
    await button("Confirm").click();
    const stopped = ["Refund A-2", "refund: Done", "Order A-2 is refunded. The"];
    await shows(...stopped);
    await button("Stop").click();
    await shows(...stopped, "Stopped");
    await send("Refund A-2");
    const transcript = [...stopped, "Stopped", "Refund A-2", "Order A-2 is already refunded.", "Where is A-3?"];
    await shows(...transcript.slice(0, -1));
    await button("Stop").waitFor({ state: "detached" });
    await send("Where is A-3?");
    await shows(...transcript, "track parcel: In progress");
    await button("Stop").click();
    await shows(...transcript, "track parcel: Not completed", "Stopped");
    await page.reload();
    await shows(...transcript, "track parcel: Not completed", "Stopped");
    assert.deepEqual(refunds(), ["A-1001", "A-2"]);
  });

  await t.test("an edit replaces turns, keeps its attachment, and warns of their effects", async (t) => {
    const { page, button, shows, send } = await visit(t, site);
    await page.getByLabel("Attach").setInputFiles({ name: "kettle.png", mimeType: "image/png", buffer: PHOTO });
    await button("Remove kettle.png").waitFor();
    await send("Refund A-4");
    await button("Confirm").click();
    await button("Regenerate").waitFor();
    await send("Thanks");
    await button("Regenerate").nth(1).waitFor();
    await page.reload();
    await button("Regenerate").first().click();
    await page.getByText(/An earlier message already led to such an action. You confirmed: .*A-4/).waitFor();
    await shows("Refund A-4", "refund: In progress");

    await button("Edit").click();
    await page.getByLabel("Edited text").fill("Hello");
    await button("Save").click();
    const transcript = ["Hello", "I can see 1 of your files. I am a mock model. Ask me for a refund."];
    await shows(...transcript);
    await page.reload();
    await shows(...transcript);
    const photo = await page.request.get(site + (await page.getByAltText("kettle.png").getAttribute("src")));
    assert.deepEqual(await photo.body(), PHOTO);
    assert.deepEqual(refunds(), ["A-1001", "A-2", "A-4"]);
  });

  await t.test("a message waits behind a question, and both turns are followed after a reload", async (t) => {
    const { page, button, shows, send } = await visit(t, site);
    await send("Refund A-5");
    await button("Confirm").waitFor();
    await send("Hello?");
    await button("Stop").nth(1).waitFor();
    assert.ok(await button("Confirm").isVisible());
    await page.reload();
    await button("Decline").click();
    await shows("Refund A-5", "refund: Not completed", "I have not refunded anything.", "Hello?", "Earlier you wrote: Refund A-5");
  });
});

/** Runs the example's `start`, and returns the chat's address. */
async function startExample(t, variables) {
  const env = { ...process.env, DEVART_ROOT: root, DEVART_TOKEN: ADMIN_TOKEN, ...variables };
  // `devart setup` has installed the packages, so a newer checkout must not cause `npm ci`.
  utimesSync(`${cwd}/node_modules/.package-lock.json`, new Date(), new Date());
  // It must stop its two processes before `start` kills it.
  t.after(async () => {
    example.child.kill();
    await example.closed;
  });
  const example = start(t, "", `${cwd}/start`, [], { env });
  return (await example.prints(/The chat is at (\S+)/))[1];
}

test("the example's start runs it, and a message can decline a question", NIGHTLY, async (t) => {
  const { button, shows, send } = await visit(t, await startExample(t, { ON_QUESTION: "decline" }));
  await send("Refund A-6");
  await button("Confirm").waitFor();
  await send("Never mind");
  await shows("Refund A-6", "refund: Not completed", "I have not refunded anything.", "Never mind", "Earlier you wrote: Refund A-6");
});

test("a customer connects an account, and their link connects no other", async (t) => {
  const site = await startExample(t, { TOOL_SERVER: "notes" });
  const [ada, bob] = [await visit(t, site), await visit(t, site)];
  const consentPage = async () => (await Promise.all([ada.page.context().waitForEvent("page"), ada.button("Connect").click()]))[0];
  const signIn = async (page, name) => {
    await page.getByLabel("Name").fill(name);
    await page.getByRole("button", { name: "Allow" }).click();
  };
  await bob.send("Show my notes");
  await bob.button("Not now").click();
  await bob.shows("Show my notes", "I cannot read your notes without your account.");

  await ada.send("Show my notes");
  const forwarded = await consentPage();
  await forwarded.waitForURL(/sign-in/);
  await ada.page.screenshot({ path: `${screenshots}/chat-connect.png` });
  await bob.page.goto(forwarded.url());
  await signIn(bob.page, "bob");
  await bob.page.getByText("This link is for someone else").waitFor();

  const tab = await consentPage();
  await signIn(tab, "ada");
  await tab.getByText("Your notes account is connected.").waitFor();
  await ada.shows("Show my notes", "list notes: Done", "The notes of ada: none yet.");
  await ada.button("Stop").waitFor({ state: "detached" });
});

test("the guide's code runs", NIGHTLY, async (t) => {
  const guide = readFileSync(new URL("../../docs/guides/applications.md", import.meta.url), "utf8");
  const folder = `${cwd}/dist/guide`;
  mkdirSync(folder, { recursive: true });
  for (const [, code, name] of guide.matchAll(/```\w+\n((?:\/\/|#) (\w+\.\w+)\n.*?)```/gs)) writeFileSync(`${folder}/${name}`, code);
  writeFileSync(`${folder}/server.ts`, `
    import { readFileSync } from "node:fs";
    import { serve } from "@hono/node-server";
    import { Hono } from "hono";
    import { chat } from "./chat.js";
    const app = new Hono()
      .use((c, next) => (c.set("customer", process.argv[2]), next()))
      .route("/", chat)
      .get("/page.js", (c) => c.body(readFileSync("page.js"), 200, { "Content-Type": "text/javascript" }))
      .get("/", (c) => c.html('<script type="module" src="page.js"></script>'));
    serve({ fetch: app.fetch, hostname: "127.0.0.1", port: 0 }, (it) => console.log("http://127.0.0.1:" + it.port));`);
  const { build } = createRequire(`${cwd}/`)("esbuild");
  const shared = { absWorkingDir: folder, outdir: ".", bundle: true, format: "esm", alias: { ai: "ai" } };
  await build({ ...shared, entryPoints: ["agent.ts", "server.ts"], platform: "node", packages: "external" });
  await build({ ...shared, entryPoints: ["page.tsx"] });
  const [, keys] = guide.match(/```sh\n(\. dev\/activate.*?)```/s);
  const printed = execFileSync("bash", ["-ec", `${keys}echo "$DEVART_API_KEY $DEVART_SERVICE_KEY"`], { cwd: root });
  const [DEVART_API_KEY, DEVART_SERVICE_KEY] = String(printed).trim().split(" ");
  const options = { cwd: folder, env: { ...process.env, DEVART_API_KEY, DEVART_SERVICE_KEY } };

  for (const [program, file] of [[process.execPath, "agent.js"], [PYTHON, "agent.py"]]) {
    await t.test(file, async (t) => {
      const agent = start(t, "", program, [file], options);
      t.after(() => agent.closed.then(() => console.log(agent.output)));
      const [site] = await start(t, "", process.execPath, ["server.js", file], options).prints(/http:\S+/);
      const { page, button } = await visit(t, site);
      await page.getByLabel("Message").fill('call refund {"order": "A-1"}');
      await page.keyboard.press("Enter");
      await page.getByText("Refund order A-1?").waitFor();
      await button("Confirm").click();
      await page.getByText("The tool returned: Order A-1 is refunded.").waitFor();
      await eventually(async () => (await api(`/tasks?customer=${file}`)).items[0].status === "DONE");
      await page.reload();
      await page.getByText("The tool returned: Order A-1 is refunded.").waitFor();
    });
  }
});
