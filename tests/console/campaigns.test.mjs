// A campaign's table, and the review of its diffs without a pointer.

import assert from "node:assert/strict";
import { test } from "node:test";
import { GOAL, startCampaign } from "./campaign.mjs";
import { inspect } from "./inspection.mjs";
import { isLoaded, NIGHTLY, signedIn, sql, startRealtime, until } from "./surroundings.mjs";

const [EQUAL, SINGLE] = NIGHTLY.skip
  ? [["a1", "a2"], []]
  : [
      ["a1", "a2", "a3", "a4"],
      ["d1", "d2", "d3"],
    ];
const LAST = NIGHTLY.skip ? [] : ["p1", "p2", "spender"];

await startRealtime();
const campaign = await startCampaign([
  ...EQUAL,
  "b-unmet",
  "c-unwanted",
  ...SINGLE,
  "late",
  "broken",
  ...LAST,
]);
const turns = campaign.claimAll();
for (const name of EQUAL) campaign.propose(turns[name]);
for (const name of ["c-unwanted", ...SINGLE])
  campaign.propose(turns[name], { line: `return cents("${name}")` });
campaign.propose(turns["b-unmet"], { exit_code: 1 });
campaign.fail(turns.broken, "setup failed: npm ci exited with 1");
const waiting = EQUAL.length + SINGLE.length + 2;

const page = await signedIn("admin", campaign.path);
const main = page.getByRole("main");
const press = (key) => page.keyboard.press(key);
const row = (name) => main.getByRole("row", { name: `shops/${name} ` });
const stateOf = (name) =>
  sql(`select state from devart_private.proposals where task_id = '${turns[name].task}'`);

/** Waits until this repository's diff can be approved. */
async function isShown(name) {
  await main
    .getByRole("article")
    .locator("header")
    .getByRole("link", { name: `shops/${name}` })
    .waitFor();
  await main.getByRole("button", { name: "Approve and publish", disabled: false }).waitFor();
}

async function decide(key, reason) {
  await press(key);
  await main.locator("textarea:focus").waitFor();
  await page.keyboard.type(reason);
  await press("Control+Enter");
}

async function look(name) {
  if (NIGHTLY.skip) return;
  for (const [colorScheme, width, height] of [
    ["dark", 390, 844],
    ["light", 1440, 900],
  ]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    await isLoaded(page);
    await inspect(page, `campaign-${name}-${width}`);
    assert.ok(await main.evaluate((it) => it.scrollWidth <= it.clientWidth), `${name} fits`);
  }
}

test("every diff is decided by keyboard, and equal changes at once", async () => {
  await row("broken").getByText("npm ci exited with 1").waitFor();
  assert.match(await row("a1").innerText(), /Needs approval\s+(now|.* ago)\s+Met\s+Verified\s+Agent\s+1 file/);
  assert.doesNotMatch(await row("b-unmet").innerText(), /Verified|Met/);
  await main.getByRole("button", { name: `Review ${waiting} diffs` }).waitFor();
  await look("table");

  await press("v");
  await isShown("a1");
  await press("j");
  await isShown("b-unmet");
  await main.getByRole("button", { name: "Goal failed" }).waitFor();
  for (const text of [GOAL, "report.py:12"]) await main.getByText(text).waitFor();
  assert.equal(await main.getByRole("button", { name: /^Verified/ }).count(), 0);
  await look("unmet");
  await press("k");
  await isShown("a1");
  for (const name of EQUAL) await main.getByText(`Totals of shops/${name} are rounded.`).waitFor();
  assert.equal(await main.getByRole("region", { name: "Diff", exact: true }).count(), 1);
  await look("group");

  // The same change arrives while the group is open, and must not get its vote.
  campaign.propose(turns.late);
  await main.getByText(`${waiting + 1} diffs wait for you`).waitFor();
  await press("Control+Enter");
  await isShown("b-unmet");
  assert.deepEqual([...EQUAL, "late"].map(stateOf), [...EQUAL.map(() => "publishing"), "pending"]);
  await decide("e", "Change report.py too.");
  await isShown("c-unwanted");
  await decide("r", "This shop has no cents.");
  for (const name of [...SINGLE, "late"]) {
    await isShown(name);
    await press("Control+Enter");
  }
  await main.getByText("No more diffs wait for you").waitFor();
  assert.deepEqual(["b-unmet", "c-unwanted"].map(stateOf), ["returned", "rejected"]);
  for (const name of [...SINGLE, "late"]) assert.equal(stateOf(name), "publishing");
  await press("Escape");
  await row("c-unwanted").getByText("Declined").waitFor();
});

test("a vote that is refused names its repository, and the others count", NIGHTLY, async () => {
  for (const name of ["p1", "p2"]) campaign.propose(turns[name]);
  await main.getByRole("button", { name: "Review 2 diffs" }).waitFor();
  await press("v");
  await isShown("p1");
  await page.route("**/campaign", (route) => route.abort());
  sql(`select devart.cancel_task('${turns.p1.task}')`);
  await press("Control+Enter");
  await main
    .getByRole("alert")
    .getByText(/^shops\/p1: /)
    .waitFor();
  await main.getByText("Approved: shops/p2").waitFor();
  assert.deepEqual(["p1", "p2"].map(stateOf), ["withdrawn", "publishing"]);
  await page.unroute("**/campaign");
  await look("refused");
  await press("Escape");
});

test("failures are filtered and retried, and so is a declined assignment", NIGHTLY, async () => {
  await main.getByRole("button", { name: /^Failed \d/ }).click();
  await row("a1").waitFor({ state: "detached" });
  await main.getByRole("button", { name: "Retry from failed" }).click();
  await main.getByRole("button", { name: "Failed 0" }).waitFor();
  await main.getByRole("button", { name: /^All / }).click();
  await row("c-unwanted").getByRole("link").click();
  const drawer = page.getByRole("complementary");
  await drawer.getByText(GOAL).first().waitFor();
  assert.equal(
    await drawer.getByRole("link", { name: "Open campaign" }).getAttribute("href"),
    "/campaigns/round-totals",
  );
  await drawer.getByRole("button", { name: "Retry", exact: true }).click();
  await row("c-unwanted").getByText("Queued").waitFor();
  await press("Escape");
});

test("a spent budget is raised once", NIGHTLY, async () => {
  const { task, lease } = turns.spender;
  const service = sql("insert into devart.service_registry (name) values ('model') returning id");
  const status = () => sql(`select status from devart.tasks where id = '${task}'`);
  campaign.work.run(`select devart.dispatch_task('${service}', 101, null, '${task}', '${lease}')`);
  await main.getByText("The run's budget is spent").waitFor();
  await look("spent");
  await press("b");
  await page.getByLabel("New limit", { exact: true }).fill("250");
  await press("Control+Enter");
  await until("the turn is queued again", () => status() === "TODO");
  await main.getByText("The run's budget is spent").waitFor({ state: "detached" });
});

test(
  "a run and a schedule get a budget, and the schedule's runs may overlap",
  NIGHTLY,
  async () => {
    const form = page.getByRole("dialog");
    await page.goto(`/workflows/${sql("select id from devart.workflows")}`);
    await main.getByRole("button", { name: "Assigns in shops/*" }).click();
    await main.getByText(GOAL).waitFor();
    await look("workflow");
    await press("r");
    await form.getByLabel("Budget").fill("7");
    await form.getByRole("button", { name: "Start run" }).click();
    await main.getByText("/ $7.00").waitFor();

    await page.goto("/schedules");
    await page.getByRole("button", { name: "Create schedule" }).first().click();
    await form.getByLabel("Name").fill("weekly");
    await form.getByLabel("Workflow", { exact: true }).click();
    await page.getByRole("option", { name: "round-totals" }).click();
    await form.getByRole("combobox").getByText("Start the new run anyway").waitFor();
    await form.getByLabel("Budget for each run").fill("8");
    await form.getByRole("button", { name: "Create schedule" }).click();
    await page.getByText("Schedule created").waitFor();
    assert.equal(sql("select overlap, budget_usd::int from devart.schedules"), "allow|8");
  },
);
