// With a real gateway in front of the mock provider.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { NIGHTLY, signedIn, sql } from "./surroundings.mjs";

const { GATEWAY_URL } = process.env;

const agent = JSON.parse(sql("select devart.register_agent('writer')"));
const page = await signedIn("admin", "/models");

test("a model is added, and its snippet makes a metered call when pasted", async () => {
  await page.getByRole("button", { name: "Add model" }).click();
  const form = page.getByRole("dialog", { name: "Add model" });
  await form.getByLabel("Name", { exact: true }).fill("smart");
  await form.getByRole("button", { name: "Add model" }).click();
  // The catalog does not know this name.
  await form.getByRole("alert").waitFor();
  await form.getByLabel("Provider", { exact: true }).fill("mock");
  await form.getByLabel("Input price").fill("1");
  await form.getByLabel("Output price").fill("4");
  await form.getByLabel("Budget").fill("5");
  await form.getByRole("button", { name: "Add model" }).click();
  await page.getByRole("row", { name: "smart" }).getByText("$1.00 in, $4.00 out").waitFor();

  await page.getByRole("tab", { name: "curl" }).click();
  const snippet = await page.getByRole("tabpanel", { name: "curl" }).locator("pre").innerText();
  const env = { ...process.env, DEVART_API_KEY: agent.api_key };
  assert.match(execFileSync("bash", ["-ec", snippet], { env, encoding: "utf8", stdio: "pipe" }), /mock reply/);
  await page.getByRole("row", { name: "smart" }).getByRole("link", { name: "Calls" }).click();
  await page.getByRole("row", { name: "writer" }).getByText(/^\$0\.000\d+$/).waitFor();
});

test("a task's timeline shows its calls, and a call shows its new messages, reply and cost", async () => {
  const task = sql("select id from devart.create_task('Check the weather')");
  const token = sql(`select devart.gateway_token(task_id, lease_token) from devart.claim_next_task('${agent.id}')`);
  await page.goto(`/tasks/${task}`);
  const timeline = page.getByRole("list", { name: "Task timeline" });
  await timeline.getByText("Attempt 1").waitFor();

  const tools = [{ type: "function", function: { name: "get_weather", parameters: { type: "object" } } }];
  const messages = [{ role: "user", content: "Is it <b>cold</b> in Oslo?" }];
  const complete = async () => {
    const response = await fetch(`${GATEWAY_URL}/v1/chat/completions`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: JSON.stringify({ model: "smart", messages, tools }),
    });
    assert.equal(response.status, 200);
    return response.json();
  };
  const { message } = (await complete()).choices[0];
  messages.push(message, { role: "tool", tool_call_id: message.tool_calls[0].id, content: "-3 degrees" });
  const { usage } = await complete();

  await timeline.getByRole("button", { name: "Call 2 to smart" }).click();
  const call = page.getByRole("complementary");
  const sent = call.getByRole("list", { name: "Messages" });
  await sent.getByText("get_weather").waitFor();
  await sent.getByText("-3 degrees").waitFor();
  await call.getByRole("list", { name: "Reply" }).getByText("This is a mock reply").waitFor();
  await call.getByText(`${usage.prompt_tokens} input, ${usage.completion_tokens} output`).waitFor();
  const shown = Number((await call.getByText(/^\$[\d.]+$/).innerText()).slice(1));
  const cost = (usage.prompt_tokens + 4 * usage.completion_tokens) / 1e6;
  assert.ok(Math.abs(shown / cost - 1) < 0.05, `${shown} for ${cost}`);
  assert.equal(await sent.getByText("Oslo").count(), 0);
  await call.getByRole("button", { name: "Show 1 earlier message" }).click();
  await sent.getByText("Is it <b>cold</b> in Oslo?").waitFor();
});

test("a total budget is set, and shown with the models", async () => {
  await page.goto("/models");
  const total = page.getByRole("group", { name: "Total budget" });
  await page.getByRole("link", { name: "All budgets" }).click();
  await page.getByRole("button", { name: "Add budget" }).first().click();
  const form = page.getByRole("dialog", { name: "Add budget" });
  await form.getByRole("textbox", { name: "Limit" }).fill("100");
  await form.getByRole("button", { name: "Add budget" }).click();
  await page.getByRole("row", { name: "All spending" }).getByText("$100.00").waitFor();
  await page.getByRole("navigation").getByRole("link", { name: "Models" }).click();
  await total.getByText("$100.00 left").waitFor();
});

test("a mistyped provider fails the model's test, and is corrected by an edit", NIGHTLY, async () => {
  sql(`select devart.add_model('local', 'mokc', input_price => 2, output_price => 3, budget_usd => 9, fallback => 'smart'),
    devart.add_model('claude-*', 'anthropic')`);
  await page.goto("/models");
  await page.getByRole("row", { name: "claude-*" }).getByText("Varies by model").waitFor();
  const row = page.getByRole("row", { name: "local" });
  await row.getByText("no provider named mokc").waitFor();
  await row.getByRole("button", { name: "Test" }).click();
  await page.getByText("The test of local failed").waitFor();
  await inspect(page, "models-health");

  await row.getByRole("button", { name: "Edit model" }).click();
  const form = page.getByRole("dialog", { name: "Edit local" });
  await form.getByText("no provider named mokc").waitFor();
  await form.getByLabel("Provider", { exact: true }).fill("mock");
  await form.getByLabel("Output price").fill("6");
  await form.getByLabel("Budget").fill("");
  await inspect(page, "models-edit");
  await form.getByRole("button", { name: "Save model" }).click();
  await row.getByText("$2.00 in, $6.00 out").waitFor();
  assert.equal(sql("select budget_usd, fallback from devart.model_status where name = 'local'"), "|smart");

  await row.getByRole("button", { name: "Test" }).click();
  await page.getByText("local responded in").waitFor();
  await row.getByText("Working").waitFor();
  await page.getByRole("link", { name: "View call" }).click();
  await page.getByRole("complementary").getByText("Model test").waitFor();
});

test("a deployment is added, reweighted and removed", NIGHTLY, async () => {
  await page.goto("/models");
  await page.getByRole("row", { name: "local" }).getByRole("button", { name: "Add deployment" }).click();
  const form = page.getByRole("dialog", { name: "Deployment of local" });
  await form.getByLabel("Provider", { exact: true }).fill("azure_us");
  await form.getByRole("button", { name: "Save deployment" }).click();
  const row = page.getByRole("row", { name: "azure_us" });
  await row.getByText("Unknown provider").waitFor();
  await row.getByRole("button", { name: "Edit deployment" }).click();
  await form.getByLabel("Weight").fill("3");
  await form.getByRole("button", { name: "Save deployment" }).click();
  await row.getByText("3 (75%)").waitFor();
  await inspect(page, "models-deployments");

  await row.getByRole("button", { name: "Remove deployment" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Remove deployment" }).click();
  await page.getByText("Deployment removed").waitFor();
  assert.equal(sql("select provider from devart.deployment_status where model = 'local'"), "mock");
});

test("an edit sends only the changed fields, so catalog prices do not become overrides", NIGHTLY, async () => {
  sql("select devart.add_model('gpt-5-mini')");
  await page.goto("/models");
  await page.getByRole("row", { name: "gpt-5-mini" }).getByRole("button", { name: "Edit model" }).click();
  await page.getByRole("dialog").getByLabel("Budget").fill("7");
  const sent = page.waitForRequest((request) => request.method() === "POST" && request.url().endsWith("/api/models"));
  await page.getByRole("button", { name: "Save model" }).click();
  assert.deepEqual((await sent).postDataJSON(), { name: "gpt-5-mini", budget_usd: 7 });
  await page.getByRole("row", { name: "gpt-5-mini" }).getByText("$7.00").waitFor();
});

test("a call to an unknown model is listed as refused, with the reason", NIGHTLY, async () => {
  const response = await fetch(`${GATEWAY_URL}/v1/chat/completions`, {
    method: "POST",
    headers: { authorization: `Bearer ${agent.api_key}`, "content-type": "application/json" },
    body: JSON.stringify({ model: "smrat", messages: [{ role: "user", content: "Hi" }] }),
  });
  assert.equal(response.status, 404);
  const { error } = await response.json();
  await page.goto("/calls");
  await page.getByRole("row", { name: "smrat" }).getByText("Refused").click();
  await page.getByRole("complementary").getByText(error.message).waitFor();
  await inspect(page, "calls-refused");
});
