// An assignment from its form to its pull request. The test plays the bridge and the runner.

import assert from "node:assert/strict";
import { test } from "node:test";
import { allowAssignments, ENVIRONMENT } from "./assigned.mjs";
import { inspect } from "./inspection.mjs";
import { ask, goTo, isLoaded, NIGHTLY, signedIn, sql, startRealtime, until } from "./surroundings.mjs";

await startRealtime();
const page = await signedIn("supervisor", "/issues");
const main = page.getByRole("main");
const button = (name) => page.getByRole("button", { name, exact: true });
const turns = main.getByRole("list", { name: "Conversation" });
const shownId = () => /\/assignments\/([^?]+)/.exec(page.url())?.[1];
const assignments = () => Number(sql("select count(*) from devart_private.assignments"));
let work;
let first;

/** Only the nightly form checks each state with axe, on a phone and on a desk. */
async function look(name, shown = page) {
  if (NIGHTLY.skip) return;
  for (const [colorScheme, width, height] of [["dark", 390, 844], ["light", 1440, 900]]) {
    await shown.emulateMedia({ colorScheme });
    await shown.setViewportSize({ width, height });
    await isLoaded(shown);
    await inspect(shown, `assignment-${name}-${width}`);
    assert.ok(await shown.locator("main").evaluate((it) => it.scrollWidth <= it.clientWidth), `${name} fits`);
  }
  assert.doesNotMatch(await shown.locator("body").innerText(), /#(null|undefined)/);
}

async function send(message) {
  await page.getByLabel("Message to the agent").fill(message);
  await button("Send message").click();
  await turns.getByText(message).waitFor();
}

async function assign(prompt) {
  const { status, body } = await ask(page, "POST", "/api/assignments", { prompt, repository: "acme/shop" });
  assert.equal(status, 201, body.detail);
  await page.goto(`/assignments/${body.id}`);
  return body.id;
}

test("the form names what is missing, and assigns once", async () => {
  await button("New assignment").click();
  const form = page.getByRole("dialog", { name: "New assignment" });
  await form.getByLabel("Prompt").fill("Round totals to cents");
  await form.getByLabel("Repository").fill("https://github.com/acme/shop");
  await form.getByText(/^devart github rules set acme\/shop .*--assignable$/).waitFor();
  await look("problems");
  await button("Assign").click();
  await form.getByLabel("Repository").and(page.locator("[aria-invalid]")).waitFor();
  await look("refused");

  work = allowAssignments();
  await button("More options").click();
  await form.getByLabel("Budget").fill("5");
  await form.getByLabel("devart.yml").fill("verfy: pytest");
  await button("Assign").click();
  await form.getByLabel("devart.yml").and(page.locator("[aria-invalid]")).waitFor();
  await form.getByLabel("devart.yml").fill(ENVIRONMENT);
  await look("form");
  await form.locator("form").evaluate((it) => [it.requestSubmit(), it.requestSubmit()]);
  await main.getByRole("heading", { level: 1, name: "Round totals to cents" }).waitFor();
  assert.equal(assignments(), 1);
  first = shownId();
  await turns.getByText("Why is it not done?").waitFor();
  await main.getByText(/^devart agent run /).waitFor();
  assert.equal(await main.getByText("No work rule").count(), 0);
  await look("queued");
});

test("its diff appears and is approved, and a message starts the next turn", async () => {
  const turn = work.claim();
  await turns.getByText("Nothing yet.").waitFor();
  await main.getByText("Working").last().waitFor();
  await look("working");
  work.propose(turn);
  await main.getByText("return round(sum(items), 2)").waitFor();
  await main.getByRole("button", { name: /Verified.*Requester's commands/ }).waitFor();
  await look("waiting");
  await page.keyboard.press("Control+Enter");
  await button("Review the diff").click();
  await look("diff");
  const state = () => sql("select state from devart_private.proposals");
  assert.equal(state(), "pending");
  await button("Approve and publish").click();
  await until("it is approved", () => state() === "publishing");

  work.publish(turn);
  await main.getByRole("link", { name: "#8" }).waitFor();
  await main.getByText(`assign --continue ${first}`).waitFor();
  await main.evaluate((it) => it.scrollTo(0, 0));
  await look("pull-request");
  await send("Add a test.");
  assert.equal(shownId(), first);
  assert.equal(await page.getByLabel("Message to the agent").inputValue(), "");
});

test("a later diff is in the inbox with its repository, is returned, and a failed turn needs attention", NIGHTLY, async () => {
  work.propose(work.claim());
  await goTo(page, "Inbox");
  await page.getByRole("button", { name: /Round totals to cents acme\/shop/ }).waitFor();
  await main.getByRole("link", { name: "acme/shop" }).waitFor();
  await look("inbox");
  await main.getByRole("link", { name: "acme/shop" }).click();
  await button("Edit").click();
  await page.getByLabel("Title").fill("Test the rounding");
  await button("Save changes").click();
  await main.getByRole("heading", { name: "Test the rounding" }).waitFor();
  await button("Comment on line 8").click();
  await page.keyboard.type("Use Decimal.");
  await page.getByRole("button", { name: "Request changes" }).click();
  await page.getByLabel("What should change?").press("Control+Enter");
  await turns.getByText("Use Decimal.").waitFor();
  work.run(`select devart.report_task_failure(${work.claim().held}, 'The agent ran out of memory.', retryable => false)`);
  await main.getByRole("status").getByText("The last turn failed.").waitFor();
  await turns.getByText("The agent ran out of memory.").waitFor();
  await button("Retry turn").scrollIntoViewIfNeeded();
  await look("attention");
  await button("Retry turn").click();
  await turns.getByText("Why is it not done?").waitFor();
  work.run(`select devart.complete_task(${work.claim().held}, '"It already uses Decimal."')`);
});

test("its task and its turns lead to it, and a viewer only reads", NIGHTLY, async () => {
  for (const id of [sql(`select id from devart.tasks where parent_task_id = '${first}' order by id limit 1`), first]) {
    await page.goto(`/tasks/${id}`);
    const link = main.getByRole("link", { name: "Open assignment" });
    assert.equal(await link.getAttribute("href"), `/assignments/${first}`);
    assert.equal(await button("Run again").count(), id === first ? 0 : 1);
    await look(id === first ? "task" : "turn");
  }
  const viewer = await signedIn("viewer", "/issues");
  await viewer.getByText("Round totals to cents").click();
  await viewer.getByRole("list", { name: "Conversation" }).getByText("Add a test.").waitFor();
  assert.equal(await viewer.getByRole("button", { name: /New assignment|Send message|Cancel/ }).count(), 0);
  await look("viewer", viewer);
  await viewer.close();
});

test("an answer to the agent's reply leads to a new assignment, which is cancelled", NIGHTLY, async () => {
  const asked = await assign("Speed up the export");
  work.run(`select devart.complete_task(${work.claim().held}, '"Do you mean the **CSV** export?"')`);
  await main.getByText("Replied").last().waitFor();
  await turns.getByText("Do you mean the CSV export?").waitFor();
  await look("replied");
  await send("Yes, the CSV export.");
  await until("the new assignment is shown", () => shownId() !== asked);
  await button("Cancel").click();
  await button("Cancel task").click();
  await button("Retry").waitFor();
  await look("cancelled");
  await page.goBack();
  await main.getByText("continues in a later assignment").waitFor();
});

test("a failed assignment is retried, and all are listed", NIGHTLY, async () => {
  await assign("Upgrade the payment client");
  work.run(`select devart.report_task_failure(${work.claim().held}, 'setup in .github/devart.yml failed', retryable => false)`);
  await main.getByText("The assignment failed").waitFor();
  await look("failed");
  await button("Retry").click();
  await turns.getByText("Why is it not done?").waitFor();
  await goTo(page, "Tasks", "Issues");
  await main.getByRole("row", { name: /^Round totals to cents acme\/shop/ }).getByRole("link", { name: "#8" }).waitFor();
  await look("list");
  await main.getByText("Speed up the export").click();
  await page.getByRole("complementary").getByText("Yes, the CSV export.").waitFor();
  await page.keyboard.press("j");
  await page.getByRole("complementary").getByRole("heading", { level: 1, name: "Round totals to cents" }).waitFor();
});

test("editing a work rule keeps its options for assignments", NIGHTLY, async () => {
  const admin = await signedIn("admin", "/settings?tab=github");
  const rule = () => sql("select assignable, base, branch_prefix from devart.github_rules where event = 'work'");
  for (const [label, value, stored] of [["Base branch", "develop", "t|develop|"], ["Branch prefix", "bots/", "t|develop|bots/"]]) {
    await admin.getByRole("button", { name: /acme\/shop/ }).click();
    await admin.getByRole("menuitem", { name: "Edit rule" }).click();
    await admin.getByLabel(label).fill(value);
    await look("rule", admin);
    await admin.getByRole("button", { name: "Save rule" }).click();
    await admin.getByRole("table").getByText("Base: develop").waitFor();
    await until("the rule is saved", () => rule() === stored);
  }
});
