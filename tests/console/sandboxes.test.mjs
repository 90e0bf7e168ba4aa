// Before the runner of sandboxes on this machine.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ask, isLive, signedIn, sql, startRealtime } from "./surroundings.mjs";

await startRealtime();
sql("select devart.register_agent('tester')");
const page = await signedIn("supervisor", "/sandboxes");

test("a sandbox is requested, watched while it works, extended and ended", async () => {
  await isLive(page);
  await page.getByRole("button", { name: "Request sandbox" }).first().click();
  const form = page.getByRole("dialog", { name: "Request sandbox" });
  await form.getByLabel("Agent").click();
  await page.getByRole("option", { name: "tester" }).click();
  await form.getByRole("button", { name: "Request sandbox" }).click();
  const row = page.getByRole("row", { name: "tester" });
  await row.getByText("Running").waitFor();

  await row.getByText("host").click();
  const log = page.getByLabel("Sandbox output");
  const id = sql("select id from devart.agent_sandboxes");
  const command = { command: ["sh", "-c", "echo it works; id -u"] };
  const { body } = await ask(page, "POST", `/api/sandboxes/${id}/exec`, command);
  assert.deepEqual([body.exit_code, body.stdout], [0, "it works\n65534\n"]);
  await log.getByText("it works").waitFor();

  const end = () => Number(sql("select extract(epoch from expires_at) from devart.agent_sandboxes"));
  const before = end();
  await page.getByRole("button", { name: "Extend sandbox" }).click();
  const more = page.getByRole("dialog", { name: "Extend sandbox" });
  await more.getByRole("button", { name: "Extend sandbox" }).click();
  await more.waitFor({ state: "detached" });
  assert.equal(Math.round(end() - before), 3600);

  await page.getByRole("button", { name: "Terminate sandbox", exact: true }).click();
  const question = page.getByRole("dialog", { name: "Terminate this host sandbox?" });
  await question.getByRole("button", { name: "Terminate sandbox", exact: true }).click();
  await row.getByText("Terminated").waitFor();
  // What was read of it stays.
  assert.match(await log.innerText(), /it works/);
});
