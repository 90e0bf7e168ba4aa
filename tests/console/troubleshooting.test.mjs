// Finding a task, and reading why it failed and what it cost.

import assert from "node:assert/strict";
import { test } from "node:test";
import { NIGHTLY, signedIn, sql } from "./surroundings.mjs";

sql(`insert into devart.service_registry (name, budget_usd) values ('model', 10);
  select devart.register_agent('clerk')`);
const task = sql("select id from devart.create_task('Parse the invoice', max_retries => 1)");
const trace = (line) => `Traceback (most recent call last):\n  File "agent.py", line 7\n${line}`;
for (const line of ["TimeoutError: too slow", "KeyError: total"]) {
  sql(`update devart.tasks set status = 'TODO', run_at = null where status = 'SCHEDULED';
    create temporary table claimed as select c.* from devart.agents a, devart.claim_next_task(a.id) c;
    select devart.settle_charge((devart.reserve_charge(
      s.id, 0.01, task_id => t.task_id, lease_token => t.lease_token) ->> 'hold_id')::uuid, 0.0021)
    from claimed t, devart.service_registry s;
    select devart.report_task_failure(t.task_id, t.lease_token, '${line}\n\n${trace(line)}') from claimed t`);
}
sql("select devart.cancel_task(id) from devart.create_task('Not needed')");
const page = await signedIn("supervisor", `/tasks/${task}`);
const row = (name) => page.getByRole("row", { name });

test("each failed attempt shows its error, with the traceback preformatted", async () => {
  const errors = page.getByRole("list", { name: "Errors" }).getByRole("listitem");
  const latest = errors.filter({ hasText: "Attempt 2" });
  await latest.getByText("KeyError: total", { exact: true }).waitFor();
  assert.equal(await latest.locator("pre").innerText(), trace("KeyError: total"));
  await errors.filter({ hasText: "Attempt 1" }).getByText("TimeoutError: too slow", { exact: true }).waitFor();
  await page.getByRole("main").getByText("$0.0042").waitFor();
});

test("tasks and agents are found by the short ids that the console shows", async () => {
  await page.goto("/tasks?view=table");
  await row("Not needed").waitFor();
  await page.getByRole("searchbox").fill(task.slice(-8));
  await row("Not needed").waitFor({ state: "detached" });
  await row("Parse the invoice").waitFor();
  await page.getByRole("button", { name: "Search or jump to" }).click();
  await page.getByRole("dialog").getByRole("combobox").fill(sql("select id from devart.agents").slice(-8));
  await page.getByRole("option", { name: "Agent" }).click();
  await page.getByRole("heading", { name: "clerk" }).waitFor();
});

test("the board and the overview count the same failed tasks", async () => {
  await page.goto("/tasks");
  await page.getByRole("region", { name: "Cancelled" }).getByText("Not needed").waitFor();
  assert.equal(await page.getByRole("region", { name: "Failed" }).getByRole("link").count(), 1);
  await page.goto("/");
  await page.getByRole("link", { name: /^Failed\s*1$/ }).waitFor();
});

test("a bar of the cost chart leads to the tasks that were charged", NIGHTLY, async () => {
  await page.goto("/costs?period=7d");
  const plot = page.getByRole("figure", { name: "Spent per day" }).locator(".u-over");
  const { width, height } = await plot.boundingBox();
  await plot.click({ position: { x: (width * 6.5) / 7, y: height / 2 } });
  await row("Parse the invoice").waitFor();
  assert.equal(await row("Not needed").count(), 0);
});

test("tasks and the ledger are filtered by a preset or a custom range", NIGHTLY, async () => {
  const today = new Date().toISOString().slice(0, 10);
  for (const [path, text] of [["/tasks?view=table", "Parse the invoice"], ["/costs?tab=ledger", "$0.0021"]]) {
    await page.goto(path);
    await row(text).first().waitFor();
    for (const name of ["Yesterday", "Custom range"]) {
      await page.getByRole("combobox", { name: "Period" }).click();
      await page.getByRole("option", { name }).click();
      await page.getByText("No results match these filters").waitFor();
    }
    await page.getByLabel("Last day").fill(today);
    await row(text).first().waitFor();
  }
});

test("a running task's log is followed until it is cut", NIGHTLY, async () => {
  const id = sql("select id from devart.create_task('Crawl the site')");
  const lease = sql(`select s.lease_token from devart.agents a, devart.start_task('${id}', a.id) s`);
  sql(`select devart.extend_lease('${id}', '${lease}', 3600)`);
  const append = (lines) => sql(`select devart.append_task_logs('${id}', '${lease}', ${lines})`);
  await page.goto(`/tasks/${id}?task=logs`);
  await page.getByText("Nothing has been logged").waitFor();
  const log = page.getByRole("log", { name: "Logs" });
  append("array['<b>first</b>']");
  await log.getByText("<b>first</b>").waitFor();
  append("array['second']");
  await log.getByText("second").waitFor();
  assert.equal(await log.getByText("<b>first</b>").count(), 1);
  // The log is almost full, without megabytes for the browser to draw.
  sql(`update devart.task_logs set total_bytes = 8 * 1048576 where task_id = '${id}' and seq = 2`);
  append("array['too much']");
  await log.getByText("[log truncated").waitFor();
  await page.getByText("The log is full.").waitFor();
});
