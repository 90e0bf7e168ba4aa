import assert from "node:assert/strict";
/* global latest:writable, reached, unseen */
import { test } from "node:test";
import { allPages, isLoaded, makeThings, pressed, ROOT, signedIn, sql, sqlFile, startGrafana } from "./surroundings.mjs";

/** After `g`. */
const pages = {
  o: "Overview",
  i: "Inbox",
  t: "Tasks",
  g: "Issues",
  w: "Workflows",
  r: "Runs",
  ".": "Campaigns",
  d: "Schedules",
  a: "Agents",
  n: "Tools",
  b: "Sandboxes",
  e: "Models",
  y: "Keys",
  l: "Calls",
  q: "Budgets",
  s: "Services",
  z: "Rate limits",
  c: "Costs",
  k: "Knowledge",
  m: "Marketplace",
  h: "Health",
  f: "Grafana",
  v: "Webhooks",
  x: "Projects",
  p: "Users",
  u: "Audit",
  j: "Data",
  ",": "Settings",
};

/** What these pages show has no page of its own. */
const WHOLE = ["Overview", "Inbox", "Issues", "Tools", "Models", "Keys", "Budgets", "Rate limits", "Costs", "Grafana", "Projects", "Data", "Settings"];

/** So often Tab is pressed at most: no page has so many stops. */
const MOST_STOPS = 300;

/** Stops that are made without a look between them, which costs more than they do. */
const STOPS = Array.from({ length: 10 }, () => "Tab");

makeThings();
sqlFile(`${ROOT}/tests/support/staged_campaign.sql`);
sql("select stage.allow('{billing,cart}'); select stage.start('ioutil', 2)");
await startGrafana();
const page = await signedIn("admin");

/** On the page: remembers what had the focus, and what of it looked as if it had not. */
function watchFocus() {
  window.reached = new Set();
  window.latest = [];
  window.unseen = [];
  addEventListener("focusin", ({ target }) => {
    reached.add(target);
    // Some only pass it on, and what opens by itself is seen without a ring.
    if (target !== document.activeElement || target.tabIndex < 0) return;
    latest.push(target);
    // In a table the row of a link has the ring.
    const shown = [target, target.closest("[role=row]")].filter(Boolean);
    const hasRing = (it) => getComputedStyle(it).outlineStyle !== "none";
    if (!shown.some(hasRing)) unseen.push(target.outerHTML.slice(0, 200));
  });
}

/** On the page: whether what has the focus takes letters for itself, as another site in a frame does. */
function isTyping() {
  const fields = "input:not([type=checkbox]), textarea, select, [role=combobox], iframe";
  return document.activeElement.matches(fields);
}

/** On the page: what can be pressed or filled in, and never had the focus. */
function missed() {
  const controls = "a[href], button, input, textarea, select, [tabindex='0']";
  return [...document.querySelectorAll(`main :is(${controls})`)]
    .filter((it) => it.tabIndex >= 0 && !it.disabled && it.checkVisibility() && !reached.has(it))
    .map((it) => it.outerHTML.slice(0, 200));
}

async function goTo(key) {
  while (await page.evaluate(isTyping)) await page.keyboard.press("Tab");
  // The first g is released at once, or the second one of `g g` would count as a held key.
  await Promise.all([page.keyboard.down("g"), page.keyboard.up("g"), pressed(page, key)]);
  await page.getByRole("heading", { name: pages[key], level: 1, exact: true }).waitFor();
}

/** Goes on by Tab until something has had the focus, then back to it. */
async function tabTo(selector) {
  const isThere = (selector) => document.activeElement.matches(selector);
  const wasThere = (selector) => latest.splice(0).some((it) => it.matches(selector));
  if (await page.evaluate(isThere, selector)) return;
  await page.evaluate(() => latest.splice(0).length);
  for (let stops = 0; !(await page.evaluate(wasThere, selector)); stops += STOPS.length) {
    assert.ok(stops < MOST_STOPS, `${selector} is not reached`);
    await pressed(page, ...STOPS);
  }
  for (let stops = 0; !(await page.evaluate(isThere, selector)); stops += 1) {
    assert.ok(stops < STOPS.length, `${selector} is not reached again`);
    await page.keyboard.press("Shift+Tab");
  }
}

/** All that is shown is reached by Tab, and one sees where one is. */
async function reachAll() {
  await isLoaded(page);
  for (let stops = 0; stops < MOST_STOPS; stops += STOPS.length) {
    if ((await page.evaluate(missed)).length === 0) break;
    await pressed(page, ...STOPS);
  }
  assert.deepEqual(await page.evaluate(missed), []);
  assert.deepEqual(await page.evaluate(() => unseen.splice(0)), []);
}

/** Opens the tab right of the one that is open. */
async function nextTab() {
  const open = "main [role=tab][aria-selected=true]";
  await tabTo(open);
  const before = await page.evaluateHandle(() => document.activeElement);
  await page.keyboard.press("ArrowRight");
  // It opens by the address, a moment later: until then all of the old one has been reached.
  await page.waitForFunction(([tab, open]) => !tab.matches(open), [before, open]);
}

async function reachAllTabs() {
  const tabs = await page.getByRole("main").getByRole("tab").count();
  await reachAll();
  for (let at = 1; at < tabs; at += 1) {
    await nextTab();
    await reachAll();
  }
}

/** Opens the first of the things that a page lists, as a page of its own. */
async function openThing() {
  const link = `main a[href^="${new URL(page.url()).pathname}/"]`;
  await isLoaded(page);
  while ((await page.locator(link).count()) === 0) {
    await nextTab();
    await isLoaded(page);
  }
  await tabTo(link);
  await page.keyboard.press("Enter");
  await page.getByRole("complementary").getByRole("heading", { level: 1 }).waitFor();
  await page.keyboard.press("Enter");
  await page.getByRole("main").getByRole("button", { name: "Back", exact: true }).waitFor();
  await page.getByRole("main").getByRole("heading", { level: 1 }).waitFor();
}

test("each page and all that is on it is reached by keys, and one sees where one is", async (t) => {
  const all = (await allPages(page)).map(({ path }) => path);
  assert.equal(Object.keys(pages).length, all.length, `${all}`);
  await page.evaluate(watchFocus);
  for (const [key, title] of Object.entries(pages)) {
    await t.test(title, async () => {
      await goTo(key);
      await reachAllTabs();
    });
    if (WHOLE.includes(title)) continue;
    await t.test(`${title}: one of them`, async () => {
      await goTo(key);
      await openThing();
      await reachAllTabs();
    });
  }
});

test("one looks up what keys do, and searches for where to go", async () => {
  await page.keyboard.press("Shift+?");
  const help = page.getByRole("dialog", { name: "Keyboard shortcuts" });
  await help.getByText("Settings").waitFor();
  await page.keyboard.press("Escape");
  await help.waitFor({ state: "detached" });
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox").or(page.getByRole("searchbox")).and(page.locator(":focus")).waitFor();
  await page.keyboard.type("Users");
  await page.getByRole("option", { name: "Users" }).first().waitFor();
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Users", level: 1 }).waitFor();
});

test("/ searches in the list, or everywhere where a page has no search of its own", async () => {
  await page.goto("/marketplace");
  await page.getByRole("searchbox").waitFor();
  await page.keyboard.press("/");
  await page.getByRole("searchbox").and(page.locator(":focus")).waitFor();
  await page.goto("/agents");
  await page.getByRole("heading", { name: "Agents", level: 1 }).waitFor();
  await page.keyboard.press("/");
  await page.getByRole("dialog").getByRole("combobox").waitFor();
});
