import assert from "node:assert/strict";
import { test } from "node:test";
import { signedIn, sql, until } from "./surroundings.mjs";

// The order is no number of JavaScript.
const variables = '{"who": "Ada", "order": 9007199254740993}';
const workflow = sql(`select id from devart.create_workflow('{
  "name": "greet",
  "variables_schema": {"properties": {"who": {"type": "string"}, "order": {"type": "integer"}}},
  "templates": [{"key": "greet", "title_template": "Say hello"}]
}')`);

test("who cancels several tasks is told what they have cost", async () => {
  sql(`insert into devart.service_registry (name, budget_usd) values ('model', 10);
    select devart.register_agent('clerk');
    select devart.create_task(t) from unnest(array['Write invoices', 'Send invoices']) t`);
  sql(`create temporary table in_hand as
      select c.* from devart.agents a, devart.claim_tasks(a.id, 2) c;
    select devart.settle_charge((devart.reserve_charge(
      s.id, 0.3, task_id => t.task_id, lease_token => t.lease_token) ->> 'hold_id')::uuid, 0.3)
    from in_hand t, devart.service_registry s`);
  const page = await signedIn("supervisor", "/tasks?view=table");
  await page.getByRole("checkbox", { name: "Select all loaded rows" }).click();
  await page.getByRole("button", { name: "Cancel", exact: true }).click();
  const question = page.getByRole("dialog", { name: "Cancel 2 tasks?" });
  await question.getByText("$0.60").waitFor();
  await question.getByRole("button", { name: "Cancel task" }).click();
  await until("both are cancelled", () => {
    return sql("select count(*) from devart.tasks where status = 'CANCELLED'") === "2";
  });
});

test("who edits a schedule undoes nothing that others change meanwhile", async () => {
  const schedule = sql(`select id from devart.create_schedule('mornings', 'greet', '0 8 * * *',
    variables => '${variables}')`);
  const page = await signedIn("supervisor", `/schedules/${schedule}`);
  await page.getByRole("button", { name: "Edit schedule" }).click();
  const form = page.getByRole("dialog", { name: "Edit schedule" });
  await form.getByLabel("Name").fill("every morning");
  sql(`select devart.update_schedule('${schedule}', '{"cron": "0 9 * * *"}')`);
  await form.getByRole("button", { name: "Save schedule" }).click();
  const expected = `every morning|0 9 * * *|${sql(`select '${variables}'::jsonb`)}`;
  await until("both changes are there", () => {
    return sql("select name, cron, variables from devart.schedules") === expected;
  });
});

test("a run is forked without a variable that it had", async () => {
  const run = sql(`select devart.trigger_workflow('${workflow}', '${variables}')`);
  const page = await signedIn("supervisor", `/runs/${run}`);
  await page.getByRole("button", { name: "Fork run" }).click();
  const form = page.getByRole("dialog", { name: "Fork this run" });
  await form.getByLabel("who").fill("");
  await form.getByRole("button", { name: "Fork run" }).click();
  await until("the fork has the other one alone", () => {
    const forked = sql("select variables from devart.workflow_runs where forked_from is not null");
    return forked === '{"order": 9007199254740993}';
  });
});

test("actions of a kind are approved once, and asked about again when that is ended", async () => {
  const page = await signedIn("supervisor", "/settings?tab=grants");
  await page.getByRole("button", { name: "Request approval" }).click();
  const form = page.getByRole("dialog", { name: "Request a standing approval" });
  await form.getByLabel("Action pattern").fill("git push origin feature/*");
  await form.getByRole("button", { name: "Request approval" }).click();
  const row = page.getByRole("row", { name: "git push origin feature/*" });
  await row.getByRole("link", { name: "Awaiting approval" }).waitFor();

  const isOpen = () => sql("select ended_at is null from devart.approval_grants") === "t";
  assert.ok(isOpen());
  await row.getByRole("button", { name: "Revoke git push origin feature/*" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Revoke approval" }).click();
  await row.getByText("Revoked").waitFor();
  assert.ok(!isOpen());
});

test("a task is created with a concurrency key, and its page links the key's holders", async () => {
  sql(`select devart.set_setting('lease_seconds', '3600');
    select devart.register_agent('syncer');
    select devart.create_task(t, priority => 'CRITICAL', concurrency_key => 'customer:acme', concurrency_limit => 2)
    from unnest(array['Sync contacts', 'Sync orders']) t`);
  sql("select devart.claim_tasks(id, 2) from devart.agents where name = 'syncer'");
  const page = await signedIn("supervisor", "/tasks");
  await page.getByRole("button", { name: "Create task" }).click();
  const form = page.getByRole("dialog");
  await form.getByLabel("Title").fill("Sync refunds");
  await form.getByRole("button", { name: "More settings" }).click();
  await form.getByLabel("Concurrency limit").fill("2");
  await form.getByRole("button", { name: "Create task" }).click();
  await form.getByText("Enter the key that the limit applies to.").waitFor();
  await form.getByLabel("Concurrency key").fill("customer:acme");
  await form.getByRole("button", { name: "Create task" }).click();
  const created = () => sql("select id from devart.tasks where title = 'Sync refunds'");
  await until("the task exists", () => created() !== "");

  await page.goto(`/tasks/${created()}`);
  await page.getByText('"customer:acme": 2 running, limit 2').waitFor();
  await page.getByText("customer:acme", { exact: true }).waitFor();
  await page.getByRole("link", { name: "Sync contacts" }).click();
  const holders = page.getByText("Concurrency key held by").locator("..");
  await holders.getByRole("link", { name: "Sync orders" }).waitFor();
});
