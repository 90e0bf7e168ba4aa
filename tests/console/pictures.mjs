// Writes the pictures of README, of what `devart up` leaves to look at:
//
//     make up && . .devart/env && node tests/console/pictures.mjs

import { browser, newPage } from "./installation.mjs";

const FOLDER = `${import.meta.dirname}/../../docs/images`;
const SETTLED = { waitUntil: "networkidle" };

const page = await newPage({ viewport: { width: 1200, height: 750 }, colorScheme: "light" });

function shoot(name) {
  return page.screenshot({ path: `${FOLDER}/console-${name}.png` });
}

await page.goto("/", SETTLED);
await page.getByRole("main").locator("canvas").first().waitFor();
await shoot("overview");
await page.goto("/inbox", SETTLED);
await shoot("inbox");
await page.goto("/runs?status=RUNNING", SETTLED);
const run = await page.locator('main a[href^="/runs/"]').first().getAttribute("href");
await page.goto(run, SETTLED);
await shoot("run");
await page.goto("/calls", SETTLED);
const tasks = await page.locator('main a[href^="/tasks/"]').evaluateAll((all) => all.map((it) => it.pathname));
const callsOf = (task) => tasks.filter((it) => it === task).length;
await page.goto(tasks.toSorted((one, other) => callsOf(other) - callsOf(one))[0], SETTLED);
await page.getByRole("button", { name: "Call to" }).last().waitFor();
await shoot("calls");
await browser.close();
