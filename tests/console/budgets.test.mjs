import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { goTo, isRed, signedIn, sql, startRealtime, until } from "./surroundings.mjs";

test("a service whose budget is spent is red until somebody raises it", async () => {
  await startRealtime();
  const service = sql(
    "insert into devart.service_registry (name, budget_usd) values ('model', 1) returning id",
  );
  const page = await signedIn("supervisor", "/services");
  const card = page.getByRole("article").filter({ hasText: "model" });
  await card.getByText("$1.00 left").waitFor();
  await until("it is not red", async () => !(await isRed(card)));

  sql(`select devart.settle_charge((devart.reserve_charge('${service}', 1) ->> 'hold_id')::uuid, 1)`);
  await card.getByText("Suspended", { exact: true }).last().waitFor();
  await until("it is red", () => isRed(card));

  await card.getByRole("button", { name: "Raise budget" }).click();
  const form = page.getByRole("dialog", { name: "Raise the budget of model" });
  await form.getByRole("textbox", { name: "New limit" }).fill("5");
  await form.getByRole("button", { name: "Raise budget" }).click();
  await card.getByText("$4.00 left").waitFor();
  await until("it is not red any more", async () => !(await isRed(card)));
});

test("each budget shows how much of it is used, and a name instead of an id", async () => {
  const task = sql("select id from devart.create_task('Old report')");
  sql("select devart.create_service_account('reports', 'viewer'), devart.register_agent('writer')");
  sql(`insert into devart.budgets (scope, scope_id, budget_usd) values
    ('total', gen_random_uuid(), 100), ('task', '${task}', 1),
    ('agent', (select id from devart.agents where name = 'writer'), 8),
    ('user', (select id from devart.service_accounts where name = 'reports'), 5)`);
  sql(`select devart.delete_task('${task}')`);
  const service = sql("insert into devart.service_registry (name) values ('search') returning id");
  sql("select devart.create_task('New report')");
  sql(`select devart.reserve_charge('${service}', 2, task_id => c.task_id, lease_token => c.lease_token)
    from devart.agents a, devart.claim_next_task(a.id) c where a.name = 'writer'`);

  const page = await signedIn("admin", "/services?tab=budgets");
  for (const name of ["All spending", "Deleted task", "reports"]) await page.getByRole("row", { name }).waitFor();
  const row = page.getByRole("row", { name: "writer" });
  await row.getByText("25%").waitFor();
  assert.ok((await row.getByRole("img", { name: "Used" }).boundingBox()).width > 50);
  await inspect(page, "budgets-used");
  await goTo(page, "Settings", "Audit");
  await page.getByText("Added budget for agent writer").waitFor();
});

test("an admin sets and removes a rate limit", async () => {
  sql("select devart.create_gateway_key('support-bot', true)");
  const page = await signedIn("admin", "/services?tab=rate-limits");
  await page.getByRole("button", { name: "Set rate limit" }).click();
  const dialog = page.getByRole("dialog", { name: /rate limit/ });
  await dialog.getByLabel("Applies to").click();
  await page.getByRole("option", { name: "support-bot" }).click();
  await dialog.getByLabel("Tokens per minute").fill("0");
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.getByText("at least 1").waitFor();
  await dialog.getByLabel("Tokens per minute").fill("200000");
  await dialog.getByRole("button", { name: "Save" }).click();
  const row = page.getByRole("row", { name: "support-bot" });
  await row.getByText("0 of 200,000").waitFor();
  await inspect(page, "rate-limits");

  await row.getByRole("button", { name: "Edit rate limit" }).click();
  await dialog.getByLabel("Tokens per minute").fill("");
  await dialog.getByRole("button", { name: "Save" }).click();
  await page.getByText("No rate limits").waitFor();
});
