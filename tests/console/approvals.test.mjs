import assert from "node:assert/strict";
import { test } from "node:test";
import { ask, pressed, signedIn, sql, until } from "./surroundings.mjs";

test("a lone admin is told why they cannot approve, and turns on self-approval", async () => {
  const page = await signedIn("admin");
  const { body } = await ask(page, "POST", "/api/tasks", { title: "Mine", needs_approval: true });
  await page.goto("/inbox");
  await page.getByText("No other user can approve this request").waitFor();
  await page.getByRole("button", { name: "Turn on self-approval" }).click();
  await page.getByText("No other user can approve this request").waitFor({ state: "hidden" });
  // The button is enabled once the request has been on the screen for a moment.
  const approve = page.getByRole("button", { name: "Approve", exact: true });
  await approve.and(page.locator(":not([aria-disabled])")).click();
  await page.getByText("Your inbox is empty").waitFor();
  assert.equal(sql(`select status from devart.tasks where id = '${body.id}'`), "TODO");
  sql(`select devart.delete_task('${body.id}')`);
});

test("people decide what waits for them without a mouse", async () => {
  // No number of JavaScript.
  const order = "9007199254740993";
  for (const title of ["Send the invoices", "Delete the archive"]) {
    sql(`select devart.create_task('${title}', payload => '{"order": ${order}}', needs_approval => true)`);
  }
  const page = await signedIn("supervisor");
  const inTopBar = (name) => page.getByRole("banner").getByRole("link", { name }).waitFor();
  await inTopBar("2 in the inbox");
  await pressed(page, "g", "i");
  await page.getByRole("article", { name: "Send the invoices" }).getByText(order).waitFor();
  // Nothing can be approved before it was shown.
  await page.locator("button:not([aria-disabled])", { hasText: "Approve" }).waitFor();
  await page.keyboard.press("Control+Enter");

  await page.getByRole("article", { name: "Delete the archive" }).waitFor();
  await page.keyboard.press("r");
  await page.getByRole("textbox", { name: "Reason for rejecting" }).and(page.locator(":focus")).waitFor();
  await page.keyboard.type("It is needed");
  await page.keyboard.press("Control+Enter");
  await until("both are decided", () => {
    return sql("select count(*) from devart.tasks where status = 'AWAITING_APPROVAL'") === "0";
  });
  await inTopBar("Inbox is empty");
  const decided = sql("select title || ': ' || status from devart.tasks order by id");
  assert.equal(decided, "Send the invoices: TODO\nDelete the archive: CANCELLED");
});
