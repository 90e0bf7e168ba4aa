// From a customer's complaint to its cause, in a second project and with a real gateway.

import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { account, ask, signedInAs, sql, until } from "./surroundings.mjs";

const MODEL = "us.anthropic.claude-sonnet-4-5-20250929-v1";
const QUESTION = 'Is my Teekännchen <b>dishwasher</b> safe?\ncall lookup {"item": "T-7"}';

sql("select devart.create_project('shop'), devart.set_setting('lease_seconds', '3600')");
const inShop = (text) => sql(`set devart.project = 'shop'; ${text}`);
inShop(`select devart.add_model('${MODEL}', 'mock', input_price => 3, output_price => 15), devart.set_member_budget(50)`);
const agent = JSON.parse(inShop("select devart.register_agent('support')"));

const email = account("viewer", "shop");
const page = await signedInAs(email, "/p/shop/tasks", { viewport: { width: 1360, height: 900 } });
const thread = page.getByRole("list", { name: "Messages and tool calls" });

function claim() {
  const claimed = `select task_id, lease_token, devart.gateway_token(task_id, lease_token) from devart.claim_next_task('${agent.id}')`;
  const [id, lease, token] = inShop(claimed).split("|");
  return { id, token, lease: `'${id}', '${lease}'` };
}

/** Calls the model, and returns the response as the gateway recorded it. */
async function call(token, route, body, headers = {}) {
  const response = await fetch(`${process.env.GATEWAY_URL}/v1/${route}`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json", ...headers },
    // Python's json module escapes everything outside ASCII.
    body: JSON.stringify({ model: MODEL, ...body }).replaceAll("ä", "\\u00e4"),
  });
  assert.equal(response.status, 200, await response.text());
  return JSON.parse(sql(`select response from devart.model_call_bodies('${response.headers.get("x-devart-call-id")}')`));
}

const [system, result, schema] = ["Answer briefly.", "Wash by hand", { type: "object" }];
const formats = {
  "chat/completions": {
    request: (messages) => ({
      messages: [{ role: "system", content: system }, ...messages],
      tools: [{ type: "function", function: { name: "lookup", parameters: schema } }],
    }),
    next: ({ choices: [{ message }] }) => [message, { role: "tool", tool_call_id: message.tool_calls[0].id, content: result }],
  },
  responses: {
    request: (input) => ({ instructions: system, input, tools: [{ type: "function", name: "lookup", parameters: schema }] }),
    next: ({ output }) => [...output, { type: "function_call_output", call_id: output[0].call_id, output: result }],
  },
  messages: {
    request: (messages) => ({ system, messages, max_tokens: 99, tools: [{ name: "lookup", input_schema: schema }] }),
    next: ({ content }) => [
      { role: "assistant", content },
      { role: "user", content: [{ type: "tool_result", tool_use_id: content[0].id, content: result }] },
    ],
  },
};

test("each format is one thread, streamed or not, without the replays after an approval", async () => {
  for (const [route, { request, next }] of Object.entries(formats)) {
    for (const stream of [false, true]) {
      inShop(`select devart.create_task('Ticket in ${route}', 'The bot was wrong about my Teekännchen.')`);
      const messages = [{ role: "user", content: QUESTION }];
      const begin = async () => {
        const attempt = claim();
        const reply = await call(attempt.token, route, { ...request(messages), stream });
        // The SDK records a function's default arguments too.
        const tool = inShop(`select call_id from devart.begin_tool_call(${attempt.lease}, 'lookup', '{"item":"T-7","limit":1}', approval => true)`);
        return { ...attempt, reply, tool };
      };
      await begin();
      inShop("select devart.decide_approval(id, 'approve') from devart.approvals where status = 'PENDING'");
      const { id, lease, token, reply, tool } = await begin();
      inShop(`select devart.finish_tool_call(${lease}, '${tool}', '"${result}"')`);
      await call(token, route, { ...request([...messages, ...next(reply)]), stream });
      inShop(`select devart.complete_task(${lease})`);

      await page.goto(`/p/shop/tasks/${id}?task=conversation`);
      await thread.getByText("Call 2").waitFor();
      const texts = await thread.getByRole("paragraph").allInnerTexts();
      assert.deepEqual(texts.slice(0, -1), [QUESTION, '{"item":"T-7"}', result], route);
      assert.match(texts.at(-1), /Wash by hand/);
      assert.match(await thread.getByRole("group", { name: "lookup" }).innerText(), /Approved/);
      assert.equal(await thread.getByText(/^\$0\.0\d+$/).count(), 2);
      await page.getByText("2 model calls, 1 replay hidden").waitFor();
    }
  }
  await page.getByText("2 (1 resumed after a wait)").waitFor();
  await inspect(page, "search-conversation");
});

test("a word leads to its tasks, its calls and their conversation", async () => {
  await page.goto("/p/shop/tasks");
  await page.getByRole("searchbox").fill("TEEKÄNNCHEN");
  await page.getByRole("row", { name: "about my Teekännchen" }).nth(5).waitFor();
  await inspect(page, "search-tasks");
  await page.getByRole("link", { name: "Search prompts and replies" }).click();
  const match = page.getByRole("row").getByText("Is my Teekännchen").first();
  await match.waitFor();
  await inspect(page, "search-calls");
  await match.click();
  await page.getByRole("button", { name: "Show in conversation" }).click();
  await thread.getByText("Call 2").waitFor();
  assert.equal(await page.getByText("Erase…").count(), 0);
  await inspect(page, "search-drawer");
});

test("a role that may not read prompts finds none, and is told what the thread lacks", async () => {
  sql("update devart.projects set prompt_role = 'supervisor'");
  await page.reload();
  await thread.getByText("Call 2").waitFor();
  await page.getByText("Your role may not read prompts").waitFor();
  await page.getByText(/^No .*match|^Nothing match/).waitFor();
  assert.doesNotMatch(await page.content(), /dishwasher|Wash by hand|Answer briefly/);
});

test("calls are filtered by user, key and tag, and admins can go on to erase one", async () => {
  sql(`select devart.set_project_member('shop', '${email}', 'admin')`);
  const key = await ask(page, "POST", "/api/keys", { name: "laptop", store_prompts: true });
  await call(key.body.api_key, "responses", { input: "Hi" }, { "x-devart-tags": "feature=chat" });
  for (const [link, chip] of [[email, `User: ${email}`], ["Key laptop", "Key: laptop"], ["feature=chat", ": feature=chat"]]) {
    await page.goto("/p/shop/calls");
    await page.getByRole("row").getByText(email).click();
    await page.getByRole("complementary").getByRole("link", { name: link }).click();
    await page.getByText(chip).waitFor();
    await page.locator("[aria-rowcount='1']").waitFor();
  }
  await inspect(page, "search-filtered");
  await page.getByRole("row").getByText(email).click();
  assert.match(await page.getByRole("link", { name: "Erase…" }).getAttribute("href"), /^\/p\/shop\/erasure\?call=[\da-f-]{36}/);
  await inspect(page, "search-call");
});

test("a call leads to its turn, however long the conversation went on", async () => {
  inShop("select devart.create_task('First turn', customer => 'ada', conversation => 'chat')");
  const { lease, token } = claim();
  await call(token, "responses", { input: "My saucer is cracked" });
  inShop(`select devart.complete_task(${lease});
    select devart.cancel_task((devart.create_task('Turn ' || n, customer => 'ada', conversation => 'chat')).id) from generate_series(1, 41) n`);
  await page.goto("/p/shop/calls?text=saucer");
  await page.getByRole("row").getByText("is cracked").click();
  await page.getByRole("button", { name: "Show in conversation" }).click();
  await thread.getByText("My saucer is cracked", { exact: true }).waitFor();
});

test("a timeline reaches all calls, and folds repeated ones around a failure", async () => {
  inShop("select devart.create_task('Loop')");
  const { id, lease } = claim();
  inShop(`insert into devart.model_calls (task_id, attempt, model_asked, model_used, route, streamed, cost_usd, outcome)
    select '${id}', 1, 'm', 'm', 'chat', false, 0.01, case n when 102 then 'lost' else 'succeeded' end::devart.model_call_outcome
    from generate_series(1, 451) n; select devart.complete_task(${lease})`);
  await page.goto(`/p/shop/tasks/${id}`);
  const row = (name) => page.getByRole("list", { name: "Task timeline" }).getByRole("button", { name });
  for (const name of ["Call 1 to m", "Call to m", "348 more calls", "Call 450 to m"]) await row(name).waitFor();
  assert.equal(await row("Call 2 to m").count(), 0);
  await inspect(page, "search-timeline");
  await row("99 more calls").getByText("$0.99").click();
  await row("Call 2 to m").waitFor();
  await page.getByRole("tab", { name: "Conversation" }).click();
  await page.getByRole("button", { name: "Skip to the end" }).click();
  await thread.getByText("Call 450 to m").waitFor();
});

test("a search that stops early says so, and continues on request", async () => {
  const next_cursor = sql("select devart.uuid_v7()");
  const json = { items: [], next_cursor, search: { stopped_early: true, excerpts: {} } };
  await page.route("**/api/model-calls?*text=*", (route) => route.fulfill({ json }), { times: 3 });
  await page.goto("/p/shop/calls?text=dishwasher");
  await page.getByText("The search stopped early").waitFor();
  await inspect(page, "search-stopped");
  await page.getByRole("button", { name: "Search further" }).click();
  await page.getByRole("row", { name: "dishwasher" }).first().waitFor();
});

test("a task leads to its own request in the inbox", async () => {
  const [, id] = ["Older", "Mine", "Newer"].map((title) => inShop(`select id from devart.create_task('${title}', needs_approval => true)`));
  await page.goto(`/p/shop/tasks/${id}`);
  await page.getByRole("link", { name: "Review in the inbox" }).click();
  await page.getByRole("button", { name: /^Approve/ }).click();
  const approved = () => inShop("select title from devart.tasks where status = 'TODO'");
  await until("a task is approved", () => approved() !== "");
  assert.equal(approved(), "Mine");
});

test("all seven columns of the board fit in 1360 pixels", async () => {
  inShop("select devart.cancel_task(id) from devart.create_task('Not needed', priority => 'CRITICAL')");
  await page.goto("/p/shop/tasks");
  const { x, width } = await page.getByRole("region", { name: "Cancelled" }).boundingBox();
  assert.ok(x + width <= 1360, `it ends at ${x + width}`);
  await inspect(page, "search-board");
});
