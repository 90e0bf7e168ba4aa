import assert from "node:assert/strict";
import { test } from "node:test";
import { isLive, register, signedIn, sql, startAgent, startRealtime } from "./surroundings.mjs";

test("an agent is registered, and works with the key that was shown", async () => {
  await startRealtime();
  const page = await signedIn("supervisor");
  const pageOf = (name) => page.getByRole("navigation").getByRole("link", { name });
  await pageOf("Agents").click();
  const { shown, key } = await register(page, "counter");
  await shown.getByText("Waiting for the agent to connect").waitFor();
  // Nothing takes it away that people do by mistake.
  await page.keyboard.press("Escape");
  await page.mouse.click(5, 5);
  await page.evaluate(() => history.back());
  const agent = startAgent(key);
  await shown.getByText("The agent is connected").waitFor();
  await shown.getByRole("button", { name: "I have saved the key" }).click();

  sql("select devart.create_task('Count the words')");
  assert.equal(await agent.takes(), "Count the words");
  await page.getByRole("row", { name: "counter" }).getByText("Count the words").waitFor();
  assert.ok(!(await page.content()).includes(key), "the key is shown only once");
  await pageOf("Overview").click();
  await page.getByRole("listitem").filter({ hasText: "counter" }).getByText("Count the words").waitFor();
});

test("an agent's page says when it is at its task limit, and who can change that", async () => {
  // It sends no heartbeats, so its own row counts none of its tasks.
  const id = sql("select devart.register_agent('hoarder', '{hoard}') ->> 'id'");
  sql(`select devart.set_setting('max_tasks_in_hand', '2');
    select devart.create_task('Hoarded ' || n, required_capabilities => '{hoard}') from generate_series(1, 3) n;
    select devart.claim_tasks('${id}', 1)`);
  const noticeOn = (page) => page.getByRole("status").filter({ hasText: "At its task limit" });

  const viewer = await signedIn("viewer", `/agents/${id}`);
  await viewer.getByText("Hoarded").first().waitFor();
  await isLive(viewer);
  assert.equal(await noticeOn(viewer).count(), 0);
  sql(`select devart.claim_tasks('${id}', 5)`);
  await noticeOn(viewer).getByText("running 2 tasks, and the limit is 2 per agent").waitFor();
  await noticeOn(viewer).getByText("An admin can raise max_tasks_in_hand").waitFor();
  assert.equal(await noticeOn(viewer).getByRole("link").count(), 0);

  const admin = await signedIn("admin", `/agents/${id}`);
  await noticeOn(admin).getByRole("link", { name: "Change max_tasks_in_hand" }).click();
  await admin.getByRole("button", { name: "max_tasks_in_hand" }).click();
  const form = admin.getByRole("dialog", { name: "max_tasks_in_hand" });
  await form.getByRole("button", { name: "default" }).click();
  await form.waitFor({ state: "hidden" });
  await admin.goBack();
  await admin.getByText("Hoarded").first().waitFor();
  await noticeOn(admin).waitFor({ state: "hidden" });
});
