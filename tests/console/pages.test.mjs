// Every page and each of its tabs, with two weeks of work in them, in both themes: what axe says of
// it, where it loads from, and how it looks, which people find in .devart/screenshots.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { makeAssignment } from "./assigned.mjs";
import { makeCampaign } from "./campaign.mjs";
import { faults, SCREENSHOTS } from "./inspection.mjs";
import {
  account,
  allPages,
  API_URL,
  GRAFANA_URL,
  hrefsIn,
  isIn,
  isLoaded,
  makeHistory,
  makeThings,
  signIn,
  startGrafana,
  startRealtime,
  until,
  visitor,
} from "./surroundings.mjs";

/** A phone, a small screen and a desk. */
const SIZES = [
  [390, 844],
  [1024, 768],
  [1440, 900],
];

/** Who has asked for nothing for so long has all that they show. */
const QUIET_MS = 500;

/** So many pages take minutes. A run for a part of them, `1/2`, takes the first and each second after it. */
const [part, parts] = (process.env.PART || "1/1").split("/").map(Number);
const isLast = part === parts;
const onlyOnce = { skip: !isLast };

/** What these pages show has no page of its own. Each other one lists something that has. */
const WHOLE = ["/", "/inbox", "/issues", "/tools", "/models", "/keys", "/budgets", "/rate-limits", "/costs", "/grafana", "/projects", "/erasure", "/settings"];

makeHistory();
makeThings();
const assignment = makeAssignment();
const campaign = await makeCampaign();
await startRealtime();
await startGrafana();

const page = await visitor({ colorScheme: "light" });
const devtools = await page.context().newCDPSession(page);
const main = page.getByRole("main");
const known = [API_URL, GRAFANA_URL].map((url) => new URL(url).host);
const foreign = new Set();
const note = (it) => {
  const { host, protocol } = new URL(it.url());
  if (protocol !== "data:" && protocol !== "blob:" && !known.includes(host)) foreign.add(it.url());
};
page.on("request", note);
page.on("websocket", note);

/** What devart was asked for and has not answered yet, and when it last was or did. */
const awaited = new Set();
let lastAt = 0;
const heard = (change) => (request) => {
  // The output stream of an unfinished task stays open.
  if (!request.url().startsWith(API_URL) || request.url().endsWith("/stream")) return;
  lastAt = Date.now();
  change(request);
};
page.on("request", heard((it) => awaited.add(it)));
for (const end of ["requestfinished", "requestfailed"]) page.on(end, heard((it) => awaited.delete(it)));

/** Goes somewhere as links do: to load the console each time costs more than to look at it. */
async function go(path) {
  await page.evaluate((path) => history.pushState(null, "", path), path);
  await settle();
}

/** Waits until a page has all that it shows. */
async function settle() {
  lastAt = Date.now();
  await until("nothing more is asked for", () => awaited.size === 0 && Date.now() - lastAt > QUIET_MS);
  await isLoaded(page);
}

/** Whether nothing sticks out at the side. Tables and boards scroll by themselves. */
function fits() {
  return main.evaluate((it) => it.scrollWidth <= it.clientWidth);
}

/** Takes a picture. The driver's own way to do so takes twice as long, for smaller files. */
async function shoot(name) {
  const { data } = await devtools.send("Page.captureScreenshot", { optimizeForSpeed: true });
  writeFileSync(`${SCREENSHOTS}/${name}.png`, data, "base64");
}

/** Looks at what is open, in both themes. */
async function look(name, sizes) {
  for (const theme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme: theme });
    for (const [width, height] of sizes) {
      await page.setViewportSize({ width, height });
      await shoot(`${name}-${theme}-${width}`);
      await until(`${name} is no wider than ${width} pixels`, fits);
    }
    assert.deepEqual(await faults(page), [], theme);
  }
}

/** Looks at a page and at each of its tabs; gives the pages below it that they lead to. */
async function visit(t, path, name) {
  await go(path);
  const tabs = main.getByRole("tab");
  const links = [];
  for (let at = 0; at < Math.max(await tabs.count(), 1); at += 1) {
    let shown = name;
    if (at > 0) {
      const title = await tabs.nth(at).innerText();
      shown = `${name} ${title.toLowerCase()}`.match(/[a-z]+/g).join("-");
      await tabs.nth(at).click();
      await settle();
      assert.notEqual(new URL(page.url()).search, "", "the address knows which one is open");
    }
    // The frame around a tab was seen in all sizes.
    await t.test(shown, () => look(shown, at === 0 ? SIZES : SIZES.slice(-1)));
    links.push(...(await hrefsIn(main.locator(`a[href^="${path}/"]`))));
  }
  return links;
}

test("axe finds nothing serious where people sign in, in either theme", onlyOnce, async (t) => {
  await page.goto("/login");
  await visit(t, "/login", "login");
  await visit(t, "/login/link?token_hash=a&type=invite", "invitation");
});

test("axe finds nothing serious on any page, in either theme", async (t) => {
  await page.goto("/login");
  await signIn(page, account("admin"));
  await isIn(page);
  const pages = (await allPages(page)).map(({ path }) => path);
  assert.ok(pages.length > 10, `${pages}`);
  for (const path of pages.filter((_, at) => at % parts === part - 1)) {
    const name = path.slice(1) || "overview";
    const [thing] = await visit(t, path, name);
    assert.equal(thing === undefined, WHOLE.includes(path), `${path} lists ${thing}`);
    if (thing) await visit(t, thing, `${name}-details`);
  }
  if (isLast) await visit(t, "/tasks?view=table", "tasks-table");
  if (isLast) await visit(t, assignment, "assignment");
  if (isLast) await visit(t, campaign, "campaign");
});

test("a Grafana dashboard is one frame, in the console's theme", onlyOnce, async () => {
  await page.emulateMedia({ colorScheme: "dark" });
  await page.goto("/grafana");
  await page.frameLocator('iframe[title="Tasks and costs"]').getByText("/d/devart-tasks/tasks dark").waitFor();
  assert.equal(await page.locator("iframe").count(), 1);
});

test("on a wide screen texts stay together, and tables use all of it", onlyOnce, async () => {
  await page.setViewportSize({ width: 2560, height: 1440 });
  const widthOf = async (place) => (await place.boundingBox()).width;
  await page.goto("/");
  assert.equal(await widthOf(main.locator("section").first()), 1440);
  await page.goto("/tasks?view=table");
  assert.equal(await widthOf(main.getByRole("table")), await widthOf(main));
});

test("nothing is loaded from anywhere else", () => {
  assert.deepEqual([...foreign], []);
});
