// Writes the pictures of README, of what `devart up` leaves to look at. Run it once per installation:
//
//     make up && . .devart/env && node tests/console/pictures.mjs

import { execFileSync } from "node:child_process";
import { browser, newPage } from "./installation.mjs";

const FOLDER = `${import.meta.dirname}/../../docs/images`;
const PYTHON = `${import.meta.dirname}/../../.devart/venv/bin/python`;
const SETTLED = { waitUntil: "networkidle" };

const page = await newPage({ viewport: { width: 1200, height: 750 }, colorScheme: "light" });

function shoot(name) {
  return page.screenshot({ path: `${FOLDER}/console-${name}.png` });
}

await page.goto("/", SETTLED);
await page.getByRole("main").locator("canvas").first().waitFor();
await page.setViewportSize({ width: 1200, height: 980 });
await shoot("overview");
await page.setViewportSize({ width: 1200, height: 750 });
await page.goto("/inbox", SETTLED);
await shoot("inbox");
await page.getByRole("main").getByText("Greet visitors who have no name").first().click();
await page.getByRole("main").getByText("@@").first().waitFor();
await shoot("proposal");
await page.goto("/runs?status=RUNNING", SETTLED);
const run = await page.locator('main a[href^="/runs/"]').first().getAttribute("href");
await page.goto(run, SETTLED);
await shoot("run");
await page.goto(`/tasks/${runTaskWithCalls()}`, SETTLED);
await page.setViewportSize({ width: 1200, height: 1030 });
await page.getByRole("button", { name: /Call \d+ to/ }).last().waitFor();
await shoot("calls");
await browser.close();

/** Has a real agent call the mock model, and returns its task's id. */
function runTaskWithCalls() {
  const options = { encoding: "utf8", timeout: 60_000 };
  const sql = (text) => execFileSync("psql", ["-XqAt", "-c", text, process.env.DATABASE_URL], options).trim();
  const key = sql("select devart.register_agent('reporter', '{reports}') ->> 'api_key'");
  const task = sql(`select id from devart.create_task(
    'Write the weekly support report', priority => 'CRITICAL', required_capabilities => '{reports}')`);
  const env = { ...process.env, DEVART_API_URL: process.env.API_URL, DEVART_API_KEY: key };
  execFileSync(PYTHON, [`${import.meta.dirname}/pictured_agent.py`], { ...options, env });
  return task;
}
