// Text that misses its box writes nothing, on any page.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startCampaign } from "./campaign.mjs";
import { allPages, hrefsIn, isIn, isLoaded, makeThings, NIGHTLY, signedIn, sql, startGrafana, until } from "./surroundings.mjs";

const PARAGRAPH = "Add a test, because this is wrong. Please stop this and retry it in 2 hours!\nI'd like a quick fix.\n";

makeThings();
await startGrafana();
const campaign = await startCampaign(["books", "games"]);
const turns = campaign.claimAll();
for (const turn of Object.values(turns)) campaign.propose(turn);
const review = `${campaign.path}?item=${sql(`select approval_id from devart_private.proposals where task_id = '${turns.books.task}'`)}`;
const run = sql("select r.id from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id where w.name = 'notes'");
const cancelled = sql("select id from devart.create_task('Count the stock')");
sql(`select devart.cancel_task('${cancelled}')`);

const page = await signedIn("admin");
const main = page.getByRole("main");
const approve = main.getByRole("button", { name: /^Approve/, disabled: false });

/** The requests that could have changed something. A dry run and a search only read. */
const writes = [];
page.on("request", (request) => {
  const text = `${request.method()} ${request.url()} ${request.postData() ?? ""}`;
  if (/^(POST|PUT|PATCH|DELETE) \S+\/api\//.test(text) && !/dry_run(=|":)true|\/api\/knowledge\/search/.test(text)) writes.push(text);
});

async function open(path) {
  await page.goto(path);
  await isIn(page);
  await main.getByRole("heading", { level: 1 }).first().waitFor({ state: "attached" });
  await isLoaded(page);
  if (/^\/inbox|\?item=/.test(path)) await approve.waitFor();
}

async function type(text) {
  await page.keyboard.type(text);
  // A write would have been sent before this request.
  await page.evaluate(() => fetch("/config.json").then((it) => it.ok));
  assert.deepEqual(writes, []);
}

/** The page's own shortcuts that are one character, as it lists them. */
async function charactersOf() {
  await page.keyboard.press("Shift+?");
  const help = page.getByRole("dialog", { name: "Keyboard shortcuts" });
  await help.waitFor();
  const keys = await help.locator("section", { hasText: "On this page" }).locator("dd").allTextContents();
  await page.keyboard.press("Escape");
  await help.waitFor({ state: "detached" });
  return keys.filter((it) => /^⇧?\w$/.test(it)).map((it) => (it.startsWith("⇧") ? it.slice(1) : it.toLowerCase()));
}

/** The first shortcut in a text can take the rest of it, so each one also begins a text of its own. */
async function typeOn(path) {
  await open(path);
  const characters = await charactersOf();
  await type(PARAGRAPH);
  for (const character of characters) {
    await open(path);
    await page.keyboard.press(/[A-Z]/.test(character) ? `Shift+${character}` : character);
    await isLoaded(page);
    await type("\n1 more\n");
  }
}

test("a paragraph writes nothing in the inbox, a review, a run or a list", async () => {
  for (const path of ["/inbox", review, `/runs/${run}`, `/tasks/${cancelled}`, "/tasks"]) {
    await open(path);
    await type(PARAGRAPH);
  }
});

test("both numbers of an unchanged line open its comment", async () => {
  await open(review);
  const numbers = main.locator("tr", { hasText: "def total(items):" }).first().locator(".diff-gutter");
  for (const number of [numbers.first(), numbers.last()]) {
    await number.click();
    await type("add a test");
    assert.equal(await main.getByRole("textbox", { name: "Comment on line 7" }).inputValue(), "add a test");
    await main.getByRole("button", { name: "Delete comment" }).click();
  }
});

test("Back asks before it drops a form's text", async () => {
  await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Tasks" }).click();
  await main.getByRole("button", { name: "Create task" }).click();
  await type("Half written");
  const back = async (answer) => {
    await page.evaluate(() => history.back());
    await page.getByRole("dialog", { name: "Discard your changes?" }).getByRole("button", { name: answer }).click();
  };
  await back("Keep editing");
  await page.waitForURL("**/tasks");
  assert.equal(await page.getByLabel("Title").inputValue(), "Half written");
  await back("Discard changes");
  await approve.waitFor();
});

test("a paragraph writes nothing on any page, whichever shortcut it begins with", NIGHTLY, async (t) => {
  await open("/");
  const paths = [review, campaign.path, `/runs/${run}`, `/tasks/${cancelled}`];
  paths.push(`/assignments/${sql(`select parent_task_id from devart.tasks where id = '${turns.books.task}'`)}`);
  for (const { path } of await allPages(page)) {
    await open(path);
    const [thing] = await hrefsIn(main.locator(`a[href^="${path}/"]`));
    paths.push(path, ...(thing ? [thing] : []));
  }
  for (const path of new Set(paths)) await t.test(path, () => typeOn(path));
});

test("a letter asks, and Ctrl+Enter writes", async () => {
  await open(`/runs/${run}`);
  await type("p");
  await page.getByRole("dialog", { name: /^Pause.*\?$/ }).getByRole("button", { name: "Cancel" }).and(page.locator(":focus")).waitFor();
  await page.keyboard.press("Control+Enter");
  await until("it is paused", () => sql(`select status from devart.workflow_runs where id = '${run}'`) === "PAUSED");
  assert.equal(writes.length, 1);
});
