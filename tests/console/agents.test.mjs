import assert from "node:assert/strict";
import { test } from "node:test";
import { register, signedIn, sql, startAgent, startRealtime } from "./surroundings.mjs";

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
