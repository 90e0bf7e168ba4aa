import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { ROOT, signedIn, sql, startAgent, startRealtime } from "./surroundings.mjs";

test("a run's graph shows each step as it is done, and what it cost", async () => {
  await startRealtime();
  const service = sql(
    "insert into devart.service_registry (name, budget_usd) values ('model', 10) returning id",
  );
  const step = (key, cost, after) => ({
    key,
    title_template: key,
    depends_on: after,
    payload_template: { cost, service_id: service },
  });
  const templates = [step("collect", "0.25", []), step("write", "0.50", ["collect"])];
  sql(`select devart.create_workflow('${JSON.stringify({ name: "report", templates })}')`);
  const agent = startAgent(sql("select devart.register_agent('writer') ->> 'api_key'"));

  const page = await signedIn("supervisor", "/workflows");
  await page.getByRole("button", { name: "Run report" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Start run" }).click();
  const graph = page.getByRole("group", { name: "Task templates of this run of report" });
  const shown = (key, text) => graph.getByRole("button", { name: key }).getByText(text).waitFor();
  await shown("write", "Blocked");
  for (const [key, cost] of [["collect", "$0.25"], ["write", "$0.50"]]) {
    assert.equal(await agent.takes(), key);
    await shown(key, "In progress");
    agent.goOn();
    await shown(key, cost);
    // Who does not see its mark is told.
    await graph.getByRole("button", { name: new RegExp(`^${key}\\s*Done`) }).waitFor();
  }
  await page.getByText("Completed, v1").waitFor();
  await page.getByRole("main").getByText("$0.75").first().waitFor();
});

test("a workflow is created from YAML, and its mistakes are marked in place", async () => {
  const yaml = readFileSync(`${ROOT}/agents/examples/research/workflow.yaml`, "utf8");
  const page = await signedIn("supervisor", "/workflows");
  await page.getByRole("button", { name: "Create workflow" }).click();
  const form = page.getByRole("dialog", { name: "New workflow" });
  const write = async (text) => {
    await form.getByRole("textbox", { name: "Definition" }).press("Control+a");
    await page.keyboard.insertText(text);
  };
  await write("name: a\ntitle_template: {{ run.id }}");
  await form.getByRole("alert").getByText(/^Line 2: .*needs quotes/).waitFor();
  await write(yaml.replace("tasks.plan.result.texts", "tasks.typo.result"));
  await form.getByRole("button", { name: "Create workflow" }).click();
  await form.locator(".cm-lintRange-error").getByText("tasks.typo.result").waitFor();
  await write(yaml);
  await page.keyboard.press("Control+Enter");
  await page.getByRole("heading", { name: "research" }).waitFor();
});

test("a run's graph fits a phone", async () => {
  const run = sql(`select devart.trigger_workflow(id, '{"question": "Why?"}')
    from devart.workflows where name = 'research'`);
  const page = await signedIn("viewer", `/runs/${run}`, { viewport: { width: 390, height: 844 } });
  const graph = page.getByRole("group", { name: "Task templates of this run" });
  await graph.getByRole("button", { name: "summary" }).waitFor();
  assert.ok(await graph.evaluate((it) => it.scrollWidth <= it.clientWidth));
});
