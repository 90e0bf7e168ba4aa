// The API's public URL has the path /tools/devart.

import assert from "node:assert/strict";
import { test } from "node:test";
import { account, isLive, signIn, sql, startRealtime, visitor } from "./surroundings.mjs";

const BASE = "/tools/devart";

test("the console works below a path, and requests nothing outside it", async () => {
  await startRealtime();
  const task = sql("select id from devart.create_task('Count the words')");
  const page = await visitor();
  const paths = [];
  for (const event of ["request", "websocket"]) page.on(event, (it) => paths.push(new URL(it.url()).pathname));
  await page.goto(`${BASE}/tasks?view=table`);
  await signIn(page, account("viewer"));
  const link = page.getByRole("link", { name: "Count the words" });
  assert.equal(await link.getAttribute("href"), `${BASE}/tasks/${task}`);
  await isLive(page);
  await page.getByRole("navigation").getByRole("link", { name: "Costs" }).click();
  await page.waitForURL(`${BASE}/costs`);
  await page.goto(`${BASE}/tasks/${task}`);
  await page.getByRole("heading", { name: "Count the words" }).waitFor();
  await page.goto(BASE);
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  await page.getByRole("button", { name: "Account" }).click();
  await page.getByRole("menuitem", { name: "Sign out" }).click();
  await page.getByRole("heading", { name: "Sign in" }).waitFor();
  assert.deepEqual(paths.filter((path) => !path.startsWith(BASE)), []);
});
