// With the real devart-notify, and a receiver on loopback.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, test } from "node:test";
import { inspect } from "./inspection.mjs";
import { signedIn, sql } from "./surroundings.mjs";

let status = 503;
const ids = [];
const receiver = createServer((request, response) => {
  ids.push(request.headers["webhook-id"]);
  response.writeHead(status, { connection: "close" }).end(`<b>status ${status}</b>`);
}).listen(0, "127.0.0.1");
await once(receiver, "listening");
after(() => receiver.close());
const url = `http://127.0.0.1:${receiver.address().port}/hook`;

const page = await signedIn("admin", "/webhooks");
const button = (name) => page.getByRole("button", { name }).last();

test("an endpoint is added, and its secret is shown once", async () => {
  await page.getByText("No webhook endpoints yet").waitFor();
  await button("Add endpoint").click();
  await page.getByLabel("URL").fill(url);
  await page.getByLabel("Events").fill("task.finished");
  await button("Add endpoint").click();
  await page.getByText('Unknown event type "task.finished"').waitFor();
  await page.getByLabel("Events").fill("task.*, approval.*");
  await button("Add endpoint").click();
  await page.getByText(/^whsec_/).waitFor();
  await button("Done").click();
  await page.getByRole("link", { name: url }).click();
  assert.equal(await page.getByText(/^whsec_/).count(), 0);
});

test("a failed test shows its response, and is resent", async () => {
  await button("Send test").click();
  await button(/webhook\.test.*503/).click();
  await page.getByText("<b>status 503</b>").waitFor();
  status = 200;
  await button("Resend").click();
  await page.getByText("<b>status 200</b>").waitFor();
  assert.deepEqual(ids, [ids[0], ids[0]]);
});

test("a disabled endpoint says why, and is enabled again", async () => {
  status = 410;
  sql("select devart.cancel_task((devart.create_task('Summarize the report')).id)");
  const reason = page.getByText("It responded with 410 Gone.");
  await reason.waitFor();
  await button(/task\.cancelled.*410/).waitFor();
  await inspect(page, "webhooks");
  status = 200;
  await button("Enable").click();
  await reason.waitFor({ state: "hidden" });
});

test("an endpoint whose first response is lost still shows a secret that signs", async () => {
  const ofEndpoint = `from devart_private.webhook_endpoints where url = '${url}/lost'`;
  await page.goto("/webhooks");
  await button("Add endpoint").click();
  await page.getByLabel("URL").fill(`${url}/lost`);
  const endpoints = /\/api\/webhook-endpoints$/;
  let isLost = false;
  await page.route(endpoints, async (route) => {
    if (isLost || route.request().method() !== "POST") return route.continue();
    isLost = true;
    await route.fetch();
    return route.abort();
  });
  await button("Add endpoint").click();
  await page.getByRole("dialog").getByRole("alert").waitFor();
  await button("Add endpoint").click();
  const shown = await page.getByText(/^whsec_/).innerText();
  assert.equal(sql(`select 'whsec_' || encode(secret, 'base64') ${ofEndpoint}`), shown.trim());
  await page.unroute(endpoints);
});
