// A campaign's own page, with every state of a pull request, from the review to the merge.

import assert from "node:assert/strict";
import { test } from "node:test";
import { json } from "./assigned.mjs";
import { inspect } from "./inspection.mjs";
import { isLoaded, ROOT, signedIn, sql, sqlFile, until } from "./surroundings.mjs";

/** By repository: its state, and the facts of its pull request and its checks. */
const PULLS = {
  api: ["Ready to merge"],
  auth: ["Draft", { is_draft: true }],
  billing: ["Checks running", {}, { running: ["build"] }],
  cart: ["Checks failed", {}, { failed: ["lint", "e2e"] }],
  docs: ["Checks unreadable", {}, { problem: "The token cannot read Actions." }],
  email: ["Conflict", { merge_state: "DIRTY" }],
  feeds: ["Behind", { merge_state: "BEHIND" }],
  gateway: ["Review required", { review_decision: "REVIEW_REQUIRED", reviewers: ["ada", "acme/platform"] }],
  hooks: ["Changes requested", { objectors: ["grace"] }],
  images: ["Changed by a user", { head: "e".repeat(40), commits: 2 }],
  jobs: ["Blocked", { merge_state: "BLOCKED" }],
  keys: ["In the merge queue", { is_queued: true }],
};
const APPROVED = [...Object.keys(PULLS), "ledger"];
const ALL = [...APPROVED, "mobile", "notes", "old", "omitted", "orders", "payments"];
const each = (names, call) => sql(`select stage.${call} from unnest('{${names.join(",")}}'::text[]) n`);
const actions = (action) =>
  sql(`select string_agg(i.name, ' ' order by i.name) from devart_private.pull_actions a
    join devart_private.coding_conversations i on i.id = a.issue_id where a.action = '${action}'`);

sqlFile(`${ROOT}/tests/support/staged_campaign.sql`);
sql(`select stage.allow('{${ALL.join(",")}}'); select stage.start('ioutil', ${ALL.length - 1})`);
await until("each repository with a place has a turn", () => Number(sql("select count(*) from devart_private.coding_turns")) === ALL.length - 1);
const counted = (tests) => `p_tests => ${json({ passed: 208, is_compared: true, ...tests })}`;
const failure = (is_new) => ({ failed: 1, new_failures: Number(is_new), failures: [{ name: "TestRead", message: "got <nil>, want EOF", is_new }] });
each(APPROVED, `propose(n, ${counted({ skipped: 140 })})`);

const page = await signedIn("admin", "/campaigns");
const main = page.getByRole("main");
const dialog = page.getByRole("dialog");
const row = (name) => main.getByRole("row", { name: `acme/${name} ` });

async function look(name) {
  for (const [colorScheme, width, height] of [
    ["dark", 390, 844],
    ["light", 1440, 900],
  ]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    await isLoaded(page);
    await inspect(page, `named-campaign-${name}-${width}`);
    assert.ok(await page.locator("main").evaluate((it) => it.scrollWidth <= it.clientWidth), `${name} fits`);
  }
}

async function choose(label) {
  await main.getByRole("button", { name: "Pull requests" }).click();
  await page.getByRole("menuitem", { name: label }).click();
}

async function confirm(label) {
  await dialog.getByRole("button", { name: label, exact: true, disabled: false }).click();
  await dialog.getByRole("button", { name: "Done" }).click();
}

test("equal diffs are approved at once, and each row then says what it waits for", async () => {
  await main.getByRole("link", { name: "ioutil" }).waitFor();
  await look("list");
  await main.getByRole("link", { name: "ioutil" }).click();
  await page.getByRole("link", { name: "Open campaign" }).click();
  await main.getByRole("button", { name: `Review ${APPROVED.length} diffs` }).click();
  await main.getByRole("button", { name: `Approve and publish (${APPROVED.length})`, disabled: false }).click();
  await main.getByText("No more diffs wait for you").waitFor();
  await page.keyboard.press("Escape");

  each(Object.keys(PULLS), "publish(n)");
  for (const [name, [, pull = {}, checks = {}]] of Object.entries(PULLS)) sql(`select stage.read_pull('${name}', ${json(pull)}, ${json(checks)})`);
  sql(`select stage.propose('mobile', p_exit_code => 1, ${counted(failure(true))}), stage.propose('notes', p_exit_code => null),
    stage.propose('old', p_exit_code => 1, ${counted(failure(false))}),
    stage.propose('omitted', ${counted({ missing: 1, missing_names: ["TestWrite"] })})`);
  await page.setViewportSize({ width: 1440, height: 1200 });
  for (const [name, [state]] of Object.entries(PULLS)) await row(name).getByText(state, { exact: true }).waitFor();
  await row("ledger").getByText("Waiting to be published").waitFor();
  await row("payments").getByText("a place under").waitFor();
  assert.match(await row("gateway").innerText(), /Waits for ada, acme\/platform/);
  assert.match(await row("api").innerText(), /Verified\s+208 passed, 140 skipped\s+Agent/);
  await row("old").getByText("No new failures").waitFor();
  await row("omitted").getByText("Unproven").waitFor();
  await look("states");
});

test("a diff shows its broken test first", async () => {
  await main.getByRole("button", { name: "Review 4 diffs" }).click();
  await main.getByRole("region", { name: "Tests that fail with this change" }).getByText("got <nil>, want EOF").waitFor();
  await look("broken");
  await page.keyboard.press("k");
  await main.getByRole("region", { name: /missing or skipped/ }).getByText("TestWrite").waitFor();
  await page.keyboard.press("Escape");
});

test("a step lists what it will do, and acts only where it is possible", async () => {
  await choose(/^Merge \(/);
  await dialog.getByText("devart will merge #8.").waitFor();
  await dialog.getByText("It conflicts with main.").waitFor();
  assert.equal(actions("merge"), "");
  await look("merge");
  await confirm("Merge (1)");
  assert.equal(actions("merge"), "acme/api");
  await row("api").getByText("Merging").waitFor();
  await choose(/^Mark as ready/);
  await confirm("Mark as ready (1)");
  assert.equal(actions("ready"), "acme/auth");
});

test("one assignment says what it waits for, and is closed", async () => {
  await page.goto(`/assignments/${sql("select (devart_private.assignment_of_issue((stage.issue('email')).id)).id")}`);
  await main.getByText("It conflicts with main.").waitFor();
  await look("assignment");
  await main.getByRole("button", { name: "Close pull request" }).click();
  await confirm("Close (1)");
  assert.equal(actions("close"), "acme/email");
  await main.getByRole("link", { name: "Open campaign" }).click();
});

test("an order to merge stands until it is stopped", async () => {
  await main.getByRole("button", { name: "Merge when ready" }).click();
  await dialog.getByRole("button", { name: "Merge when ready", disabled: false }).waitFor();
  await look("order");
  await dialog.getByRole("button", { name: "Merge when ready" }).click();
  await main.getByText("Pull requests are merged when they are ready").waitFor();
  await look("ordered");
  await main.getByRole("button", { name: "Stop merging" }).click();
  await main.getByRole("button", { name: "Merge when ready" }).waitFor();
});

test("a revision marks earlier work, which is then redone", async () => {
  await main.getByRole("button", { name: "Revise" }).click();
  await dialog.getByLabel("Note").fill("Keep the imports sorted.");
  assert.equal(await dialog.getByLabel("Prompt").inputValue(), "Replace io/ioutil");
  await look("revise");
  await dialog.getByRole("button", { name: "Save revision" }).click();
  await main.getByText(/have work from earlier instructions/).waitFor();
  await look("earlier");
  await main.getByRole("button", { name: "Redo" }).click();
  await dialog.getByText("A user has changed its branch.").waitFor();
  await confirm(/^Redo \(/);
  assert.equal(sql("select count(*) from devart_private.coding_turns where kind = 'redo' and issue_id = (stage.issue('mobile')).id"), "1");
});

test("a campaign is closed with its pull requests", async () => {
  await choose("Close campaign");
  await confirm("Close campaign");
  await until("each pull request is to be closed", () => Object.keys(PULLS).every((name) => actions("close").includes(`acme/${name}`)));
  assert.equal(sql("select status from devart.workflow_runs"), "CANCELLED");
});

test("a dry run's equal diffs are shown once", async () => {
  const assign = { repositories: { match: ["acme/api", "acme/auth"] }, script: "#!/bin/sh\ntrue\n", dry_run: true };
  const run = sql(`select stage.start('trial', null, ${json(assign)})`);
  const turns = `select count(*) from devart.tasks where parent_task_id in (select id from devart.tasks where workflow_run_id = '${run}')`;
  await until("both have a turn", () => sql(turns) === "2");
  each(["api", "auth"], "propose(n)");
  await page.goto("/campaigns/trial?tab=previews");
  await main.getByText("The same change in 2 repositories").waitFor();
  await main.getByRole("region", { name: "Diff", exact: true }).waitFor();
  await look("previews");
});

test("the form assigns a script with a condition and a file, without a prompt", async () => {
  await page.goto("/issues");
  await main.getByRole("button", { name: "New assignment" }).first().click();
  await dialog.getByLabel("Repository").fill("acme/api");
  await dialog.getByRole("button", { name: "More options" }).click();
  await dialog.getByLabel(/^Script/).fill("#!/bin/sh\nmake fix\n");
  await dialog.getByLabel("Only if").fill("test -f go.mod");
  await dialog.getByLabel("Input files").setInputFiles({ name: "rules.txt", mimeType: "text/plain", buffer: Buffer.from("a -> b") });
  await look("form");
  await dialog.getByRole("button", { name: "Assign" }).click();
  await page.waitForURL(/\/assignments\//);
  const id = new URL(page.url()).pathname.split("/").at(-1);
  assert.equal(sql(`select payload ->> 'only_if', payload ->> 'script' like '%make fix%' from devart.tasks where id = '${id}'`), "test -f go.mod|t");
  assert.equal(sql(`select name from devart_private.files where task_id = '${id}'`), "rules.txt");
});

test("a form starts a campaign, which takes no request for changes until it has a prompt", async () => {
  const fill = async (fields) => {
    for (const [name, text] of Object.entries(fields)) await dialog.locator(`[name=${name}]`).fill(text);
  };
  const start = () => dialog.last().getByRole("button", { name: "Start campaign" }).click();
  const isRefused = (name, text) => dialog.locator(`[name=${name}] + [role=alert]`).getByText(text).waitFor();
  const question = page.getByRole("dialog", { name: "Start in 1 repository?" });
  await page.goto("/campaigns");
  await main.getByRole("button", { name: "New campaign" }).click();
  await fill({ name: "ioutil", match: "acme/api", except: "acme/typo", script: "make fix", only_if: "node check.js" });
  await fill({ pr_title: "Run the fixer", pr_body: "Made by a script.", labels: "chore, bots" });
  await look("new");
  await start();
  await isRefused("only_if", /^Only if runs `node`/);
  await fill({ only_if: "" });
  await start();
  await isRefused("except", "acme/typo");
  await fill({ except: "" });
  await start();
  await question.getByRole("button", { name: "Start campaign" }).click();
  await isRefused("name", "A workflow has this name");
  await fill({ name: "fixer" });
  await start();
  await question.getByText("acme/api.").waitFor();
  await question.getByRole("button", { name: "Start campaign" }).click();
  await main.getByRole("heading", { level: 1, name: "fixer" }).waitFor();
  assert.deepEqual(JSON.parse(sql("select definition #> '{templates,0,assign}' from devart.workflows where name = 'fixer'")), {
    repositories: { match: ["acme/api"] },
    script: "make fix",
    pr_title: "Run the fixer",
    pr_body: "Made by a script.",
    labels: ["chore", "bots"],
  });

  await row("api").getByText("Waits for a runner.").waitFor();
  const campaignOfTurn = `select w.name from devart_private.assignment_of_issue((stage.issue('api')).id) t
    join devart.workflow_runs r on r.id = t.workflow_run_id join devart.workflows w on w.id = r.workflow_id`;
  await until("the newest turn is the campaign's", () => sql(campaignOfTurn) === "fixer");
  sql("select stage.propose('api')");
  const changes = main.getByRole("button", { name: "Request changes" });
  await main.getByRole("button", { name: "Review 1 diff" }).click();
  await main.getByRole("button", { name: "Reject" }).waitFor();
  await main.getByRole("region", { name: "Diff", exact: true }).waitFor();
  await changes.waitFor({ state: "detached" });
  await page.keyboard.press("Escape");
  await main.getByRole("button", { name: "Revise" }).click();
  assert.equal(await dialog.getByLabel("Script", { exact: true }).inputValue(), "make fix");
  await fill({ prompt: "Fix what the script leaves.", labels: "" });
  await dialog.getByRole("button", { name: "Save revision" }).click();
  await dialog.waitFor({ state: "detached" });
  await main.getByRole("button", { name: "Review 1 diff" }).click();
  await main.getByRole("button", { name: "Comment on line" }).first().waitFor();
  await changes.waitFor();
});
