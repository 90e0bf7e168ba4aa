// One user decides while a second one changes the proposal.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startCampaign } from "./campaign.mjs";
import { inspect } from "./inspection.mjs";
import { ask, isLive, NIGHTLY, signedIn, sql, startRealtime, until } from "./surroundings.mjs";

const NAMES = ["a", "b", "c", "d", "e"];
await startRealtime();
const campaign = await startCampaign([...NAMES, "twin", "late", "broken", "spender"]);
const turns = campaign.claimAll();
for (const name of NAMES) campaign.propose(turns[name], { line: `return cents("${name}")` });

const page = await signedIn("supervisor", campaign.path);
const other = await signedIn("supervisor", "/agents");
const main = page.getByRole("main");
const press = (key) => page.keyboard.press(key);
const button = (name, options) => main.getByRole("button", { name, ...options });
const of = (name, column) => sql(`select ${column} from devart_private.proposals where task_id = '${turns[name].task}'`);
const pathOf = (name) => `/assignments/${sql(`select parent_task_id from devart.tasks where id = '${turns[name].task}'`)}`;
const votes = () => Number(sql("select count(*) from devart.approval_votes"));
const changed = main.getByRole("status").filter({ hasText: "This has changed since you opened it" });
const question = page.getByRole("dialog", { name: "Discard your changes?" });
const unsent = main.getByRole("region", { name: "Not sent" });

async function answer(name) {
  await question.getByRole("button", { name }).click();
  await question.waitFor({ state: "detached" });
}

async function isShown(name) {
  await main.getByRole("article").getByText(`cents("${name}")`).waitFor();
  await button("Approve and publish", { disabled: false }).waitFor();
}

async function nextTurn() {
  let turn;
  await until("a turn can be claimed", () => (turn = campaign.work.claim()));
  return turn;
}

async function edit(name, changes) {
  const { status, body } = await ask(other, "PATCH", `/api/proposals/${of(name, "id")}`, { digest: of(name, "digest"), ...changes });
  assert.equal(status, 200, body.detail);
}

async function look(name) {
  if (NIGHTLY.skip) return;
  for (const [width, height] of [[390, 844], [1440, 900]]) {
    await page.setViewportSize({ width, height });
    await inspect(page, `two-approvers-${name}-${width}`);
  }
}

for (const [place, name, path] of [["the inbox", "a", "/inbox"], ["a campaign's review", "b", campaign.path]]) {
  test(`a rejection in ${place} keeps its text and its focus while the proposal is edited`, async () => {
    await page.goto(`${path}?item=${of(name, "approval_id")}`);
    await isLive(page);
    await isShown(name);
    const before = votes();
    await press("r");
    const box = main.locator("textarea:focus");
    await box.waitFor();
    await page.keyboard.type("Not ");
    await edit(name, { title: `Round ${name} twice` });
    await changed.getByText(`Round ${name} twice`).waitFor();
    await page.keyboard.type("a safe and neat change");
    await press("Control+Enter");
    assert.equal(await box.inputValue(), "Not a safe and neat change");
    await look(`typing-${name}`);

    await button("Open the new version").click();
    await main.getByRole("heading", { name: `Round ${name} twice` }).waitFor();
    assert.equal(votes(), before);
    await box.press("Control+Enter");
    await until("it is rejected", () => of(name, "state") === "rejected");
    assert.match(of(name, "error"), /Not a safe and neat change/);
    assert.equal(votes(), before + 1);
  });
}

test("a note that is typed while a diff loads is kept, and decides nothing", async () => {
  let finishLoading;
  const loading = new Promise((resolve) => (finishLoading = resolve));
  await page.route(`**/api/proposals/${of("d", "id")}`, (route) => loading.then(() => route.continue()));
  await page.goto(`${campaign.path}?item=${of("c", "approval_id")}`);
  await isShown("c");
  const before = votes();
  await press("j");
  await main.getByRole("article").waitFor({ state: "detached" });
  await page.keyboard.type("rneeds ");
  await press("Control+Enter");
  await look("early-note");
  await edit("c", { body: "Edited while the other one loads." });
  finishLoading();
  await main.getByRole("article").getByText('cents("d")').waitFor();
  await page.keyboard.type("a\nkeep a spare");
  assert.equal(await main.locator("textarea:focus").inputValue(), "needs a\nkeep a spare");
  await press("Escape");
  await isShown("d");
  await unsent.getByText("keep a spare").waitFor();
  await look("unsent");
  await press("Control+Enter");
  await answer("Keep editing");
  assert.equal(votes(), before);
  await press("Control+Enter");
  await answer("Discard changes");
  await until("it is approved", () => of("d", "state") === "publishing");
});

test("under a standing order every Approve button says that it merges", async () => {
  const order = (body) => ask(other, "POST", "/api/campaigns/round-totals/merge-order", body);
  sql("select devart.set_github_rule('shops/*', event => 'work', required_capabilities => '{coding}', assignable => true, mergeable => true)");
  const given = await order({});
  assert.equal(given.status, 200, given.body.detail);
  for (const path of [`/inbox?item=${of("e", "approval_id")}`, `${campaign.path}?item=${of("e", "approval_id")}`, pathOf("e")]) {
    await page.goto(path);
    await button("Approve, publish and merge").waitFor();
  }
  await isLive(page);
  await order({ stop: true });
  await isShown("e");
});

test("typed text stays when the user moves, regroups or goes back, and when a second user requests changes", async () => {
  await page.goto(campaign.path);
  await isLive(page);
  await button(/^Review \d diffs/).click();
  await isShown("c");
  await press("j");
  await isShown("e");
  await button("Comment on line 8").first().click();
  await page.keyboard.type("Use Decimal.");
  await button("Reject").click();
  await page.keyboard.type("Not like this.");
  for (const leave of [() => button("Next diff").click(), () => page.evaluate(() => history.back())]) {
    await leave();
    await answer("Keep editing");
    assert.equal(await page.getByLabel("Reason for rejecting").inputValue(), "Not like this.");
  }
  await main.getByRole("button", { name: "Back", exact: true }).click();
  await ask(other, "POST", `/api/approvals/${of("e", "approval_id")}/decision`, { decision: "revise", comment: "Again." });
  await main.getByText("This no longer waits for you").waitFor();
  assert.match(await unsent.innerText(), /Not like this\.[^]*Use Decimal\./);
  await look("stranded");

  const equal = [turns.twin, await nextTurn()];
  for (const turn of equal) campaign.propose(turn, { line: 'return cents("twin")' });
  await button("Open the new version").click();
  await main.getByText("The same change in 2 repositories").waitFor();
  assert.match(await main.locator("textarea:focus").inputValue(), /Use Decimal\./);
  await button("Review separately").click();
  await answer("Keep editing");
  await main.getByRole("button", { name: "Back", exact: true }).click();
  assert.match(await unsent.innerText(), /Not like this\.[^]*Use Decimal\./);
  await button("Discard text").click();
  await button("Reject (2)").click();
  await page.keyboard.type("No.");
  await press("Control+Enter");
  await isShown("c");
});

test("an assignment's page approves only the version that the user has opened", async () => {
  await page.goto(pathOf("c"));
  await isLive(page);
  await isShown("c");
  const before = votes();
  await edit("c", { body: "It also drops the tax." });
  await changed.getByText("It also drops the tax.").waitFor();
  await button("Approve and publish", { disabled: true }).click({ force: true });
  await button("Open the new version").click();
  await changed.waitFor({ state: "detached" });
  await isShown("c");

  const message = await ask(other, "POST", `/api${pathOf("c")}/messages`, { message: "Deploy it too." });
  assert.ok(message.status < 300, message.body.detail);
  turns.c = await nextTurn();
  campaign.work.propose(turns.c, { line: 'return cents("c")', paths: ["cart.py", "deploy.py"] });
  await changed.getByText("deploy.py").waitFor();
  await button("Approve and publish", { disabled: true }).click({ force: true });
  await look("new-turn");
  await button("Open the new version").click();
  await main.getByRole("region", { name: "Diff", exact: true }).getByText("deploy.py").first().waitFor();
  await button("Approve and publish", { disabled: false }).waitFor();
  assert.equal(votes(), before);
});

test("a message takes the user's line comments with it", async () => {
  await button("Comment on line 8").first().click();
  await page.keyboard.type("Use Decimal.");
  await main.getByText("It includes your 1 comment.").waitFor();
  await page.getByLabel("Message to the agent").fill("One more thing.");
  await button("Send message").click();
  await main.getByRole("list", { name: "Conversation" }).getByText("Use Decimal.").waitFor();
  await main.getByText("It includes your").waitFor({ state: "detached" });
});

test("a message does not send back a diff that arrived while it was typed", async () => {
  await page.getByLabel("Message to the agent").fill("And the tax.");
  turns.c = await nextTurn();
  campaign.work.propose(turns.c, { line: 'return cents("tax")' });
  await button("Send message").click();
  await main.getByText("A diff is waiting that you have not seen").waitFor();
  assert.equal(of("c", "state"), "pending");
  await look("unseen");
  await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Agents" }).click();
  await answer("Keep editing");

  await button("Open the new version").click();
  await isShown("tax");
  await button("Show the diff").click();
  await main.getByText('cents("tax")').click();
  await button("Send message").click();
  await until("it is sent back", () => of("c", "state") === "returned");
});

test("a note stays when a second user decides first", NIGHTLY, async () => {
  const task = sql("select id from devart.create_task('Send the invoices', needs_approval => true)");
  await page.goto(`/inbox?item=${task}`);
  await isLive(page);
  await button("Reject").click();
  await page.keyboard.type("Not ");
  const approval = sql(`select id from devart.approvals where subject_id = '${task}'`);
  await ask(other, "POST", `/api/approvals/${approval}/decision`, { decision: "reject", comment: "No." });
  await main.getByText("This no longer waits for you").waitFor();
  await page.keyboard.type("at all");
  assert.equal(await main.locator("textarea:focus").inputValue(), "Not at all");
  await press("Escape");
  await unsent.getByText("Not at all").waitFor();
  await button("Discard text").click();
  await main.getByText("Your inbox is empty").waitFor();
});

test("a diff that opens by itself is approved by Ctrl+Enter, and by no letter", NIGHTLY, async () => {
  await page.goto("/inbox");
  await main.getByText("Your inbox is empty").waitFor();
  sql(`select devart.set_policy('two', '{"tools": ["publish_change"], "require": "false", "else": "ask", "quorum": 2}')`);
  campaign.propose(turns.late, { line: 'return cents("late")' });
  await isShown("late");
  const before = votes();
  await page.keyboard.type("a");
  assert.equal(votes(), before);
  await press("Control+Enter");
  await until("the vote counts", () => votes() === before + 1);
});

test("a campaign's page tells a vote, a wait for money and a failure as they are", NIGHTLY, async () => {
  sql("update devart.projects set prompt_role = 'supervisor'");
  campaign.fail(turns.broken, "the command exited with 1\ncompiling\nerror: no module named tax");
  const service = sql("insert into devart.service_registry (name) values ('model') returning id");
  campaign.work.run(`select devart.dispatch_task('${service}', 101, null, '${turns.spender.task}', '${turns.spender.lease}')`);
  await Promise.all([page, other].map((it) => it.goto(campaign.path)));
  const row = (name) => main.getByRole("row", { name: `shops/${name} ` });
  await row("late").getByText("You have voted").waitFor();
  await row("spender").getByText("Needs budget").waitFor();
  await row("broken").getByText("the command exited with 1: error: no module named tax").waitFor();
  const viewer = await signedIn("viewer", campaign.path);
  await viewer.getByText("the command exited with 1: [Withheld").waitFor();
  await viewer.close();
  await other.getByRole("button", { name: "Review 1 diff" }).waitFor();
  assert.equal(await button(/^Review/).count(), 0);
  await main.getByText("A supervisor can raise it").waitFor();
  await look("campaign");
  await main.getByRole("link", { name: "Open budget requests" }).click();
  await button("Change amount").waitFor();
  await other.goto(pathOf("spender"));
  await other.getByRole("list", { name: "Conversation" }).getByText("Needs budget").waitFor();
  await other.getByRole("main").locator("header span").getByText("Needs budget").filter({ visible: true }).waitFor();
});
