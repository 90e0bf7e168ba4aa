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
  await button("Cancel").and(page.locator(":focus")).waitFor();
  await button("Erase permanently").click({ force: true });
  await inspect(page, "erasure-confirm");
  assert.equal(sql("select count(*) from devart_private.erasures"), "0");
  await page.getByLabel("to confirm").fill(id);
  await button("Erase permanently").click();
  await page.getByText("Erased", { exact: true }).waitFor();
  assert.equal(sql("select count(*) from devart.tasks"), "0");
});

test("an erasure that matches nothing says so", async () => {
  sql("select devart.pause('task', (devart.create_task('Hello', customer => 'Acme')).id, 'Wrong input')");
  await button("Erase data").click();
  await page.getByLabel("Customer id").fill("acme");
  await page.keyboard.press("Enter");
  await page.getByText('The customer "Acme" exists in the project default.').waitFor();
  await page.getByLabel("to confirm").fill("acme");
  await button("Erase anyway").click();
  await page.getByText("Nothing matched", { exact: true }).waitFor();
});

test("a project's retention can only be shorter", async () => {
  await page.getByText("90 days, the installation's period").first().waitFor();
  await button("Change retention").click();
  await page.getByLabel("Finished tasks").fill("365");
  await button("Save").click();
  await button("Delete older data").click();
  await page.getByText("at most 90").waitFor();
  await page.getByLabel("Finished tasks").fill("30");
  await button("Save").click();
  await button("Delete older data").click();
  await page.getByText("30 days", { exact: true }).waitFor();
  await inspect(page, "erasure");
});

test("a paused task is marked in the list", async () => {
  await page.goto("/tasks?view=table");
  await page.getByRole("row", { name: /Hello.*Paused/ }).waitFor();
});
