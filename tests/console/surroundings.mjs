// What the tests share: people in browsers of their own, agents, realtime, and its operators' tools.

import { execFileSync, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { after, afterEach } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { launch } from "./chromium.mjs";
import { watch } from "./failures.mjs";

export const { API_URL, GRAFANA_URL } = process.env;
export const ROOT = `${import.meta.dirname}/../..`;
export const PASSWORD = "correct horse battery";

/** The options of a test that the small form of its file skips. Such tests come last in a file. */
export const NIGHTLY = { skip: process.env.PART === "small" && "it runs in the nightly lane" };

/** For each wait. Only a machine that does nothing else needs less than a second. */
export const PATIENCE_MS = 60_000;

const { DATABASE_URL, DEVART, PSQL, PYTHON, REALTIME, REALTIME_BIND } = process.env;

const ends = [];
after(async () => {
  for (const end of ends.reverse()) await end();
});

/** What went wrong in pages, though nobody looked there. */
const mistakes = [];
afterEach(() => {
  const [first] = mistakes.splice(0);
  if (first) throw first;
});

let browser;

/** Chromium, one for all tests of a file. */
async function launched() {
  if (browser) return browser;
  browser = launch({ timeout: 2 * PATIENCE_MS });
  ends.push(async () => (await browser).close());
  return browser;
}

/** A page in a browser that knows nobody. */
export async function visitor(options = {}) {
  const context = await (await launched()).newContext({
    baseURL: API_URL,
    viewport: { width: 1440, height: 900 },
    reducedMotion: "reduce",
    ...options,
  });
  context.setDefaultTimeout(PATIENCE_MS);
  context.on("weberror", (error) => mistakes.push(error.error()));
  return watch(await context.newPage());
}

/** Fills in the form that is shown, as people do. */
export async function signIn(page, email, password = PASSWORD) {
  await page.getByLabel("Email").fill(email);
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
}

/** Waits until somebody is signed in. */
export function isIn(page) {
  // A dialog that opens with the page hides the frame from assistive technology.
  return page.getByRole("button", { name: "Account", exact: true, includeHidden: true }).waitFor();
}

/** Somebody with this role, who was signed in when they came to a place of the console. */
export function signedIn(role, path = "/", options = {}) {
  return signedInAs(account(role), path, options);
}

/** The same for a user whose only role is in this project. */
export function member(project, role, path = "/", options = {}) {
  return signedInAs(account(role, project), inProject(project, path), options);
}

export function inProject(project, path) {
  return project === "default" ? path : `/p/${project}${path}`;
}

export async function signedInAs(email, path, options = {}) {
  const page = await visitor(options);
  const session = await sessionOf(email);
  // What the console remembers belongs to its origin, and this is the smallest thing there.
  await page.goto("/icon.svg");
  await page.evaluate((session) => localStorage.setItem("devart.session", session), session);
  await page.goto(path);
  await isIn(page);
  return page;
}

/** As the console keeps it. The form, and the page before it, would cost more than many a test. */
async function sessionOf(email) {
  const answer = await fetch(`${API_URL}/auth/v1/token?grant_type=password`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ email, password: PASSWORD }),
  });
  if (!answer.ok) throw new Error(`${email} cannot sign in: ${answer.status}`);
  return answer.text();
}

/** Waits until changes come to a page by themselves. */
export function isLive(page) {
  return page.locator("[data-connection=live]").waitFor();
}

/** Waits until nothing on a page says that it is loading. */
export function isLoaded(page) {
  const loading = "main [aria-busy=true], main [aria-label=Loading]";
  return page.waitForFunction((loading) => !document.querySelector(loading), loading);
}

/** Whether the border of something is red, whatever the theme calls red. */
export function isRed(place) {
  return place.evaluate((element) => {
    const canvas = new OffscreenCanvas(1, 1).getContext("2d");
    canvas.fillStyle = getComputedStyle(element).borderTopColor;
    canvas.fillRect(0, 0, 1, 1);
    const [red, green, blue] = canvas.getImageData(0, 0, 1, 1).data;
    return red > 1.5 * Math.max(green, blue);
  });
}

/** Where the links of a place lead, or those that it is. */
export function hrefsIn(place) {
  return place.evaluateAll((found) => {
    const links = found.flatMap((it) => (it.matches("a") ? [it] : [...it.querySelectorAll("a")]));
    return links.map((link) => new URL(link.href).pathname);
  });
}

/** The entries of the navigation. */
export function entries(page) {
  return page.getByRole("navigation", { name: "Pages" }).getByRole("link");
}

/** The tabs of the current entry. */
export function relatedPages(page) {
  return page.getByRole("navigation", { name: "Related" }).getByRole("link");
}

/** Clicks an entry of the navigation, and then one of its tabs. */
export async function goTo(page, entry, tab) {
  await entries(page).filter({ hasText: entry }).click();
  if (tab) await relatedPages(page).filter({ hasText: tab }).click();
  await page.getByRole("heading", { level: 1, name: tab ?? entry, exact: true }).waitFor();
}

/** The pages in the user's navigation, as `{entry, tab, path}`. */
export async function allPages(page) {
  // A viewer's entries depend on the overview, which also has this figure.
  await page.getByRole("banner").getByText("spent today").waitFor();
  await entries(page).first().waitFor();
  const found = [];
  for (const link of await entries(page).all()) {
    const [entry] = (await link.innerText()).split("\n");
    await goTo(page, entry);
    const tabs = await relatedPages(page).allInnerTexts();
    const paths = await hrefsIn(tabs.length > 0 ? relatedPages(page) : link);
    found.push(...paths.map((path, at) => ({ entry, tab: tabs[at], path })));
  }
  return found;
}

/** Presses keys that belong together, such as `g t`: a slow machine must not part them. */
export function pressed(page, ...keys) {
  return Promise.all(keys.map((key) => page.keyboard.press(key)));
}

/** Registers an agent in the console; gives its key, and the dialog that shows it this once. */
export async function register(page, name) {
  await page.getByRole("button", { name: "Register agent" }).first().click();
  const form = page.getByRole("dialog", { name: "Register agent" });
  await form.getByLabel("Name").fill(name);
  await form.getByRole("button", { name: "Register agent" }).click();
  const shown = page.getByRole("dialog", { name: `API key for ${name}` });
  return { shown, key: await shown.getByText(/^dva_\S+$/).innerText() };
}

/** Creates a task in the console, by its title alone. */
export async function createTask(page, title) {
  await page.getByRole("button", { name: "Create task" }).click();
  const form = page.getByRole("dialog", { name: "New task" });
  await form.getByLabel("Title").fill(title);
  await form.getByRole("button", { name: "Create task" }).click();
}

/** What the API answers to whom a page belongs to. */
export function ask(page, method, path, body) {
  return page.evaluate(
    async ([method, path, body]) => {
      const { access_token } = JSON.parse(localStorage.getItem("devart.session"));
      const headers = {
        authorization: `Bearer ${access_token}`,
        "content-type": "application/json",
      };
      const answer = await fetch(path, { method, headers, body: body && JSON.stringify(body) });
      return { status: answer.status, body: await answer.json() };
    },
    [method, path, body],
  );
}

/** A new account with PASSWORD; gives its address. */
export function account(role, project) {
  const email = `${role}-${randomUUID()}@example.org`;
  const command = ["user", "add", email, "--role", role, "--password-stdin", ...(project ? ["--project", project] : [])];
  const env = { ...process.env, DEVART_ROOT: "/tmp", API_PUBLIC_URL: API_URL };
  execFileSync(DEVART, command, { env, encoding: "utf8", input: `${PASSWORD}\n` });
  return email;
}

/** What the database answers to its owner. */
export function sql(text) {
  return psql("-c", text);
}

function psql(...options) {
  const all = ["-XqAt", "-v", "ON_ERROR_STOP=1", ...options, DATABASE_URL];
  return execFileSync(PSQL, all, { encoding: "utf8", maxBuffer: 1e9 }).trim();
}

/** Runs a file of SQL as the database's owner. */
export function sqlFile(file, ...options) {
  psql(...options, "-f", file);
}

/** Two weeks of work, as a new installation has them to look at. Nothing else may be there yet. */
export function makeHistory() {
  sqlFile(`${ROOT}/dev/demo/src/history.sql`, "-1");
}

/** One of each thing that the console shows. */
export function makeThings(project = "default") {
  const delivery = readFileSync(`${ROOT}/dev/demo/src/pull_request.opened.json`, "utf8");
  sqlFile(`${import.meta.dirname}/things.sql`, "-v", `delivery=${delivery}`, "-c", `set devart.project = '${project}'`);
}

/** Waits for something that no page shows. */
export async function until(what, isSo) {
  const started = Date.now();
  while (!(await isSo())) {
    if (Date.now() - started > PATIENCE_MS) throw new Error(`in vain: ${what}`);
    await pause(50);
  }
}

/** Starts what tells pages of changes, and waits until it does; gives how to kill it. */
export async function startRealtime() {
  const { child, kill } = start(REALTIME, []);
  await until("realtime is ready", async () => {
    if (child.exitCode !== null) throw new Error(`realtime ended with ${child.exitCode}`);
    const answer = await fetch(`http://${REALTIME_BIND}/readyz`).catch(() => null);
    return answer?.ok;
  });
  return kill;
}

/** Answers where the API says that Grafana is, with pages that say which dashboard was asked for. */
export async function startGrafana() {
  const server = createServer(({ url }, answer) => {
    const { pathname, searchParams } = new URL(url, GRAFANA_URL);
    const words = `${pathname} ${searchParams.get("theme")}`;
    answer.setHeader("content-type", "text/html; charset=utf-8");
    answer.end(`<!doctype html><html lang="en"><title>Dashboard</title><a href="/">${words}</a></html>`);
  });
  const { hostname, port } = new URL(GRAFANA_URL);
  server.listen(port, hostname);
  await once(server, "listening");
  ends.push(() => {
    server.close();
    server.closeAllConnections();
  });
}

/** A real agent, with its key; it waits in each task until it is told to go on. */
export function startAgent(key) {
  const env = { ...process.env, DEVART_API_URL: API_URL, DEVART_API_KEY: key };
  const { child, kill } = start(PYTHON, [`${import.meta.dirname}/agent.py`], { env });
  const tasks = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    /** The title of the next task that it takes. */
    takes: async () => (await tasks.next()).value,
    goOn: () => child.stdin.write("\n"),
    kill,
  };
}

/** A program that does not outlive this one, however that ends. */
function start(program, args, options = {}) {
  const command = ["--pdeathsig", "KILL", "--", program, ...args];
  const child = spawn("setpriv", command, { stdio: ["pipe", "pipe", "inherit"], ...options });
  const ended = new Promise((resolve) => child.once("exit", resolve));
  const kill = () => {
    child.kill("SIGKILL");
    return ended;
  };
  ends.push(kill);
  return { child, kill };
}
