import assert from "node:assert/strict";
import { test } from "node:test";
import { isLive, signedIn, sql, startAgent, startRealtime } from "./surroundings.mjs";

test("one stops everything for all to see, and lets it go on", async () => {
  await startRealtime();
  const page = await signedIn("supervisor");
  const other = await signedIn("viewer");
  await isLive(other);
  await page.getByRole("button", { name: "Stop", exact: true }).click();
  const form = page.getByRole("dialog", { name: "Stop everything?" });
  await form.getByLabel("Reason").fill("The model talks nonsense");
  await form.getByRole("button", { name: "Stop everything" }).click();
  for (const window of [page, other]) {
    const banner = window.getByRole("alert").filter({ hasText: "Everything is stopped." });
    await banner.getByText("The model talks nonsense").waitFor();
  }
  assert.equal(await other.getByRole("button", { name: "Resume all work" }).count(), 0);

  const registered = JSON.parse(sql("select devart.register_agent('counter')"));
  sql("select devart.create_task('Count the words')");
  const claimed = sql(`select count(*) from devart.claim_next_task('${registered.id}')`);
  assert.equal(claimed, "0");
  const agent = startAgent(registered.api_key);

  await page.getByRole("button", { name: "Resume all work" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Resume all work" }).click();
  assert.equal(await agent.takes(), "Count the words");
  for (const window of [page, other]) {
    await window.getByText("Everything is stopped.").waitFor({ state: "detached" });
  }
});
