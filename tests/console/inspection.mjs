// Accessibility checks and screenshots.

/* global axe */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { ROOT } from "./surroundings.mjs";

const AXE = readFileSync(`${import.meta.dirname}/node_modules/axe-core/axe.min.js`, "utf8");

export const SCREENSHOTS = `${ROOT}/.devart/screenshots`;
mkdirSync(SCREENSHOTS, { recursive: true });

/** What axe finds serious. What Grafana draws is its own. */
export async function faults(page) {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(AXE);
  return page.evaluate(async () => {
    // Without selectors, which nobody reads, it is done in three quarters of the time.
    const options = { resultTypes: ["violations"], selectors: false, iframes: false, preload: false };
    const { violations } = await axe.run(options);
    return violations
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html.slice(0, 300)}`));
  });
}

/** Checks a state that the sweep over all pages does not reach, and saves a screenshot of it. */
export async function inspect(page, name) {
  await page.screenshot({ path: `${SCREENSHOTS}/${name}.png` });
  assert.deepEqual(await faults(page), [], name);
}
