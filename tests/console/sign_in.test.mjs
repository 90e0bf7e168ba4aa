import assert from "node:assert/strict";
import { test } from "node:test";
import { account, signIn, visitor } from "./surroundings.mjs";

test("people sign in, and are where they wanted to go", async () => {
  const page = await visitor();
  await page.goto("/tasks?view=table");
  await signIn(page, "nobody@example.org");
  await page.getByText("Incorrect email or password.").waitFor();
  await signIn(page, account("viewer"));
  await page.getByRole("heading", { name: "Tasks", level: 1 }).waitFor();
  assert.equal(new URL(page.url()).search, "?view=table");
  const visits = [];
  page.on("request", (it) => it.isNavigationRequest() && visits.push(new URL(it.url()).search));
  await page.getByRole("button", { name: "Account", exact: true }).click();
  await page.getByRole("menuitem", { name: "Sign out" }).click();
  await page.getByRole("heading", { name: "Sign in" }).waitFor();
  assert.deepEqual(visits, [""]);
  assert.equal(await page.getByText("Your session has expired.").count(), 0);
});

test("who leaves the desk is warned, then signed out", async () => {
  const page = await visitor();
  await page.clock.install();
  await page.goto("/agents");
  await signIn(page, account("viewer"));
  await page.getByRole("heading", { name: "Agents", level: 1 }).waitFor();
  // The tests' API lets people be away for half an hour.
  const warning = page.getByRole("dialog", { name: "Are you still there?" });
  await page.clock.fastForward("29:00");
  await warning.getByRole("button", { name: "Stay signed in" }).click();
  await warning.waitFor({ state: "detached" });
  await page.clock.fastForward("29:00");
  await warning.waitFor();
  await page.clock.fastForward("01:30");
  await page.getByText("Your session has expired.").waitFor();
  await page.goto("/tasks");
  await page.getByRole("heading", { name: "Sign in" }).waitFor();
});
