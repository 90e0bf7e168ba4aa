import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { signedIn, sql } from "./surroundings.mjs";

const id = sql("select id from devart.create_task('Refund for Ada')");
const page = await signedIn("admin", `/erasure?task=${id}`);
const button = (name) => page.getByRole("button", { name }).last();

test("a task is erased only after its preview is confirmed", async () => {
  await button("Preview").click();
  await page.getByText("Found 1 task in the project default. 1 open task").waitFor();
  await page.keyboard.press("Escape");
  await button("Preview").click();
  assert.equal(sql("select count(*) from devart_private.erasures"), "0");
  await button("Erase permanently").click();
  await page.getByText("Erased", { exact: true }).waitFor();
  assert.equal(sql("select count(*) from devart.tasks"), "0");
});

test("a project's retention can only be shorter", async () => {
  await button("Change retention").click();
  await page.getByLabel("Finished tasks").fill("365");
  await button("Save").click();
  await page.getByText("at most 90").waitFor();
  await page.getByLabel("Finished tasks").fill("30");
  await button("Save").click();
  await page.getByText("30 days").waitFor();
  await inspect(page, "erasure");
});
