// When a test fails, prints what its pages showed, its failed requests and uncaught errors.

import { afterEach, beforeEach } from "node:test";

const MAX_PAGES = 3;
const MAX_PROBLEMS = 15;
const MAX_CHARACTERS = 3000;

const pages = new Set();
let problems = [];

beforeEach(() => {
  problems = [];
});

afterEach(async (test) => {
  if (test.passed) return;
  const lines = [`Failed: ${test.name}`, ...problems.slice(-MAX_PROBLEMS)];
  for (const page of [...pages].slice(-MAX_PAGES)) lines.push(`Page ${page.url()}`, await shown(page));
  console.error(lines.join("\n"));
});

async function shown(page) {
  try {
    const parts = await page.locator("[role=dialog], [role=alertdialog], [role=alert], main").allInnerTexts();
    const text = parts.reverse().join("\n") || (await page.locator("body").innerText({ timeout: 5000 }));
    return text.replaceAll(/\s*\n\s*/g, " | ").slice(0, MAX_CHARACTERS);
  } catch (error) {
    return `The page cannot be read: ${error.message}`;
  }
}

/** Includes the page in the report of a failed test. The report has the pages that navigated last. */
export function watch(page) {
  const touch = () => pages.delete(page) && pages.add(page);
  pages.add(page);
  page.on("close", () => pages.delete(page));
  page.on("framenavigated", touch);
  page.on("pageerror", (error) => problems.push(`Uncaught: ${error.message}`));
  page.on("response", (response) => {
    if (response.status() < 400) return;
    problems.push(`${response.status()} ${response.request().method()} ${response.url()}`);
  });
  return page;
}
