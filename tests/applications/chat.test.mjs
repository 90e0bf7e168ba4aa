// The chat example as a customer uses it. chat.rs provides the API, the gateway and the provider.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer, text } from "node:stream/consumers";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { start } from "../../agents/sdk-ts/test/process.mjs";
import { launch } from "../console/chromium.mjs";

const { ADMIN_TOKEN, DATABASE_URL, DEVART_API_URL, GATEWAY_URL, PROVIDER_URL, PSQL, PYTHON } = process.env;
const cwd = fileURLToPath(new URL("../../agents/examples/chat", import.meta.url));
const screenshots = fileURLToPath(new URL("../../.devart/screenshots", import.meta.url));

const MESSAGE = "My <b>kettle</b> leaks. I would like a refund.";
const THANKS = "Thank you for sending receipt.txt. I have read it, and it begins with: Copper kettle, €49";
const REFUNDED = "Order A-1001 is refunded. The money will be back in your account within five days.";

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

test("the text appears once, the refund happens once, and each call is paid once", async (t) => {
  const link = await slowLink(t);
  const account = await api("/service-accounts", { name: "shop", role: "supervisor", scopes: ["tasks"] });
  const { api_key } = await api("/agents/register", { name: "support", capabilities: ["chat"] });
  Object.assign(process.env, {
    DEVART_GATEWAY_URL: link.url,
    DEVART_SERVICE_KEY: account.api_key,
    DEVART_TOKEN: "",
    DEVART_MODEL: "mock",
    MOCK_DELAY_MS: "0",
    PORT: "0",
  });
  const agents = [];
  const startAgent = () => agents.push(start(t, api_key, PYTHON, ["-u", "agent.py"], { cwd }));
  t.after(() => console.log(...agents.map((it) => it.output)));
  startAgent();
  execFileSync(process.execPath, ["build.mjs"], { cwd });
  const [site] = await start(t, "", process.execPath, ["dist/server.js"], { cwd }).prints(/http:\S+/);

  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 900, height: 760 } });
  page.setDefaultTimeout(60_000);
  const errors = [];
  page.on("pageerror", (error) => errors.push(error));
  const button = (name) => page.getByRole("button", { name, exact: true });
  const shows = async (...expected) => {
    await page.getByText(expected.at(-1)).waitFor();
    assert.deepEqual(await page.locator(".text, [role=alert]").allTextContents(), expected);
  };
  const send = async (message) => {
    await page.getByRole("textbox", { name: "Message" }).fill(message);
    await button("Send").click();
  };

  // The customer attaches a file and asks for a refund.
  link.stallsAt = "receipt.txt";
  await page.goto(site);
  const receipt = Buffer.from("Copper kettle, €49\nPaid by card\n");
  await page.getByLabel("Attach").setInputFiles({ name: "receipt.txt", mimeType: "text/plain", buffer: receipt });
  await button("Remove receipt.txt").waitFor();
  await send(MESSAGE);
  await shows(MESSAGE, "Thank you for sending");

  // They reload in the middle of the answer.
  await page.reload();
  await shows(MESSAGE, "Thank you for sending");
  link.resume();

  // They answer the question and confirm the refund.
  await page.getByLabel("Which order should I refund?").fill("A-1001");
  await button("Reply").click();
  await page.getByRole("definition").getByText("A-1001", { exact: true }).waitFor();
  await shows(MESSAGE, THANKS);
  assert.doesNotMatch(agents[0].output, /Refunded order/);
  await page.screenshot({ path: `${screenshots}/chat.png` });
  link.stallsAt = "money";
  await button("Confirm").click();

  // The agent is killed after the refund, in the middle of a sentence.
  await shows(MESSAGE, `${THANKS}\n\nOrder A-1001 is refunded. The`);
  agents[0].child.kill("SIGKILL");
  await agents[0].closed;
  const expire = "update devart.tasks set lease_expires_at = now() where lease_expires_at is not null";
  execFileSync(PSQL, ["-Xqc", expire, DATABASE_URL]);
  startAgent();
  const [download] = await Promise.all([page.waitForEvent("download"), button("Download refund.txt").click()]);
  assert.match(await text(await download.createReadStream()), /A-1001/);

  // A second turn follows, and knows the first.
  await send("What did I say?");
  const transcript = [MESSAGE, `${THANKS}\n\n${REFUNDED}`, "What did I say?", `Earlier you wrote: ${MESSAGE}`];
  await shows(...transcript);
  await button("Stop").waitFor({ state: "detached" });
  await page.reload();
  await shows(...transcript);
  assert.deepEqual(errors, []);

  const refunds = agents.flatMap((it) => it.output.match(/^Refunded order.*/gm) ?? []);
  assert.deepEqual(refunds, ["Refunded order A-1001"]);
  const { items: turns } = await api("/tasks");
  assert.deepEqual(turns.map((it) => [it.status, it.attempt]), [["DONE", 1], ["DONE", 4]]);
  const { items: calls } = await api(`/model-calls?customer=${turns[0].customer}`);
  assert.equal(calls.filter((it) => Number(it.cost_usd) > 0).length, 5);
  assert.equal((await (await fetch(`${PROVIDER_URL}/served`)).json()).calls, 5);

  // Another customer gets neither the chat nor a token.
  const chat = new URL(page.url()).searchParams.get("chat");
  assert.deepEqual((await (await fetch(`${site}/chats/${chat}`)).json()).turns, []);
  const refused = await fetch(`${site}/turns/${turns[0].id}/token`, { method: "POST", headers: { Origin: site } });
  assert.equal(refused.status, 404);
});
