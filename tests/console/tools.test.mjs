// With a real gateway in front of the mock provider and the servers of tool_servers.json.

import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { API_URL, ask, isLive, NIGHTLY, signedIn, sql, startRealtime, until } from "./surroundings.mjs";

const { GATEWAY_URL } = process.env;

const agent = JSON.parse(sql("select devart.register_agent('support', capabilities => '{my-laptop}')"));
sql(`update devart.agents set detail = '{"takes_general_tasks": true}' where id = '${agent.id}'`);
sql("select devart.add_model('smart', 'mock', input_price => 1, output_price => 4)");
const page = await signedIn("admin", "/tools?tab=servers");
const timeline = page.getByRole("list", { name: "Task timeline" });
const evidence = page.getByRole("group", { name: "Evidence" });
const system = (content) => [{ role: "system", content }];

async function post(url, credential, body) {
  const headers = {
    ...credential,
    "content-type": "application/json",
    accept: "application/json, text/event-stream",
  };
  const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, text);
  return text;
}

/** Claims the next task, and returns what an agent can do with it. */
function claim() {
  const [id, lease_token, key] = sql(`select task_id, lease_token, devart.gateway_token(task_id, lease_token)
    from devart.claim_next_task('${agent.id}')`).split("|");
  sql(`select devart.extend_lease('${id}', '${lease_token}', 600)`);
  const bearer = { authorization: `Bearer ${key}` };
  const send = (path, body) =>
    post(`${API_URL}/api/tasks/${id}/${path}`, { "x-agent-key": agent.api_key }, { lease_token, ...body });
  return {
    model: (content, model = "smart", before = [], more = {}) =>
      post(`${GATEWAY_URL}/v1/chat/completions`, bearer, { model, messages: [...before, { role: "user", content }], ...more }),
    server: (params) => post(`${GATEWAY_URL}/mcp/clock`, bearer, { jsonrpc: "2.0", id: 1, method: "tools/call", params }),
    /** Without a result, the call stays unfinished. Returns the verdict. */
    async tool(call, result) {
      const { verdict, call_id } = JSON.parse(await send("tool-calls", { occurrence: 1, ...call }));
      if (verdict === "run" && result) await send(`tool-calls/${call_id}/finish`, { result: JSON.stringify(result) });
      return verdict;
    },
    complete: (result) => sql(`select devart.complete_task('${id}', '${lease_token}', '${JSON.stringify(result)}')`),
    release: () => send("release", {}),
  };
}

async function decide(name) {
  await page.getByRole("button", { name, exact: true }).and(page.locator(":not([aria-disabled])")).click();
}

function openTab(name) {
  return page.getByRole("tab", { name, exact: true }).click();
}

function isQueued(task) {
  return until("the task is queued", () => sql(`select status from devart.tasks where id = '${task}'`) === "TODO");
}

test("servers and their tools are listed, and an admin sets and deletes a rule", async () => {
  const servers = page.getByRole("table", { name: "Tool servers" });
  await servers.getByRole("row", { name: "broken" }).getByText("Failing").waitFor();
  await servers.getByText(sql("select last_error from devart.tool_servers where name = 'broken'")).waitFor();
  await servers.getByRole("row", { name: "clock" }).waitFor();
  assert.equal(sql("select last_error from devart.tool_servers where name = 'clock'"), "");
  await openTab("Tools");
  const tool = page.getByRole("row", { name: "clock/convert_time" });
  await tool.getByRole("cell", { name: /^Allow / }).waitFor();

  await tool.getByRole("button", { name: "Set rule" }).click();
  const form = page.getByRole("dialog", { name: "Set rule" });
  assert.equal(await form.getByLabel("Pattern").inputValue(), "clock/convert_time");
  await form.getByLabel("Pattern").fill("convert_*");
  await form.getByRole("button", { name: "Set rule" }).click();
  await form.getByText("must have the form SERVER/TOOL").waitFor();
  await form.getByLabel("Pattern").fill("clock/convert_*");
  await form.getByRole("combobox", { name: "Action" }).click();
  await page.getByRole("option", { name: "Deny" }).click();
  await form.getByRole("button", { name: "Set rule" }).click();
  await tool.getByRole("cell", { name: /^Deny / }).waitFor();
  await inspect(page, "tools-rule");

  const supervisor = await signedIn("supervisor", "/tools?tab=servers");
  await supervisor.getByRole("table", { name: "Rules" }).waitFor();
  assert.equal(await supervisor.getByRole("button", { name: "rule" }).count(), 0);
  await supervisor.getByRole("tab", { name: "Tools" }).click();
  await supervisor.getByRole("row", { name: "clock/convert_time" }).waitFor();
  assert.equal(await supervisor.getByRole("button", { name: /rule|policy/ }).count(), 0);
  await supervisor.close();

  await openTab("Servers and rules");
  await page.getByRole("button", { name: "Delete rule" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete rule" }).click();
  await openTab("Tools");
  await tool.getByRole("cell", { name: /^Allow / }).waitFor();
  await openTab("Servers and rules");
  await servers.getByRole("link", { name: "clock" }).click();
  await page.getByRole("complementary").getByRole("heading", { name: "mcp:clock" }).waitFor();
});

test("a policy is tested and saved, and then asks, counts and denies", async () => {
  const refund = (dollars) => ({ tool: "refund", arguments: `{"dollars":${dollars},"order":"B-7001"}`, effect: "once" });
  const begin = () => [sql("select id from devart.create_task('Refund Grace', customer => 'grace')"), claim()];
  const [, earlier] = begin();
  for (const dollars of [150, 70]) await earlier.tool(refund(dollars), "Refunded");
  earlier.complete({});

  await page.goto("/tools");
  await page.getByRole("row", { name: "refund" }).getByRole("button", { name: "Write a policy" }).click();
  const form = page.getByRole("dialog");
  await form.getByRole("region", { name: "Facts of a recent call" }).getByText("B-7001").waitFor();
  await form.getByLabel("Name").fill("monthly");
  const write = (sum) =>
    form.getByLabel("Definition").fill(`tools: [refund]\nelse: ask\ntotal: {sum: ${sum}, per: customer, max: 200}`);
  await write("dollars");
  await decide("Test on past calls");
  await form.getByText(/^Line 3: .*dollars/).waitFor();
  await write("args.dollars");
  await decide("Test on past calls");
  await form.getByRole("list", { name: "Examples" }).getByText('"dollars":70').waitFor();
  assert.match(await form.innerText(), /Matching calls\s+2\s+Would pass\s+1\s+Would ask\s+1\s/);
  await inspect(page, "tools-policy-test");
  await decide("Save policy");
  await page.getByText("Nothing is counted").waitFor();

  const [task, first] = begin();
  assert.equal(await first.tool(refund(150), "Refunded"), "run");
  assert.equal(await first.tool(refund(120)), "waiting");
  sql(`select devart.set_policy('per-order', '{"tools": ["refund"], "with": {"paid": "400 + 44"},
    "total": {"sum": "args.dollars", "per": "args.order", "max": "paid"}, "else": "deny"}')`);
  await page.goto("/inbox");
  const request = page.getByRole("article", { name: "refund: 120, B-7001, for grace" });
  await request.getByText("The policy monthly asks for approval").waitFor();
  await request.getByRole("img", { name: "grace: 150 of 200 used, and this call adds 120" }).waitFor();
  assert.equal(await request.getByRole("button", { name: "standing" }).count(), 0);
  await inspect(page, "inbox-policy");
  await request.getByText("444", { exact: true }).waitFor();
  await request.getByRole("img", { name: "B-7001: 0 of 444 used, and this call adds 120" }).scrollIntoViewIfNeeded();
  await inspect(page, "inbox-policy-evidence");
  sql("select devart.delete_policy('per-order')");
  await decide("Approve");
  await isQueued(task);

  sql(`select devart.set_policy('cap', '{"tools": ["refund"], "require": "args.dollars < 500", "else": "deny"}')`);
  const second = claim();
  for (const dollars of [150, 120, 900]) await second.tool(refund(dollars), "Refunded");
  second.complete({});
  await page.goto(`/tasks/${task}`);
  await timeline.getByRole("listitem").filter({ hasText: "Denied by a policy" }).getByText(/^cap: .*< 500/).waitFor();

  await page.goto("/tools?tab=policies");
  await page.getByRole("img", { name: "grace: 270 of 200 used" }).waitFor();
  await decide("Reset count");
  await form.getByRole("button", { name: "Reset count" }).click();
  await page.getByText("Nothing is counted").waitFor();
  const cap = page.getByRole("group", { name: "cap", exact: true });
  await cap.getByRole("button", { name: "Remove policy" }).click();
  await form.getByText("may then run without approval").waitFor();
  await form.getByRole("button", { name: "Remove policy" }).click();
  await cap.waitFor({ state: "detached" });
});

test("a tool call is approved with its exact arguments, and the timeline reads as a conversation", async () => {
  const task = sql("select id from devart.create_task('Refund the order')");
  const lookUp = { tool: "look_up", arguments: '{"order":"A-17"}' };
  const email = {
    tool: "send_email",
    arguments: '{"order":9007199254740993,"text":"Dear <b>Ann</b>,\\nwe refunded it.","to":"ann\u202e@example.org"}',
    approval: true,
  };
  const first = claim();
  await first.model("Refund A-17");
  await first.tool(lookUp, `<i>Shipped</i> ${"and delayed ".repeat(400)}until Friday`);
  await first.model("It is 10:00");
  assert.equal(await first.tool(email), "waiting");

  await page.goto("/inbox");
  const fields = page.getByRole("group", { name: "Arguments" });
  await fields.waitFor();
  assert.deepEqual(await fields.getByRole("term").locator("code").allInnerTexts(), ["order", "text", "to"]);
  assert.deepEqual(await fields.locator("pre").allInnerTexts(), [
    "9007199254740993",
    "Dear <b>Ann</b>,\nwe refunded it.",
    "annU+202E@example.org",
  ]);
  await inspect(page, "inbox-tool-call");
  await decide("Approve");
  await isQueued(task);

  const second = claim();
  await second.model("Refund A-17");
  assert.equal(await second.tool(lookUp), "replay");
  await second.model("It is 10:05");
  assert.equal(await second.tool(email, { sent: true }), "run");
  await second.server({ name: "get_current_time", arguments: { timezone: "Europe/Oslo" } });
  second.complete("Refunded in full");

  await page.goto(`/tasks/${task}`);
  await page.getByRole("tabpanel", { name: "Timeline" }).getByText("Refunded in full").waitFor();
  await timeline.getByText("Attempt 2 paid again from call 2: message 1 changed.").waitFor();
  await timeline.getByText('"datetime"').waitFor();
  const rows = await timeline.getByRole("listitem").allInnerTexts();
  assert.deepEqual(rows.map((row) => row.split("\n")[0]), [
    ...["To do", "Attempt 1", "Call 1 to smart", "look_up", "Call 2 to smart", "send_email", "Approval of send_email"],
    ...["To do", "Attempt 2", "Replay of call 1", "Replay of look_up", "Call 3 to smart", "send_email"],
    "clock/get_current_time",
  ]);
  assert.match(rows[3], /A-17.*<i>Shipped<\/i>/s);
  assert.match(rows[12], /Approved.*"sent":true/s);
  await inspect(page, "task-tool-calls");
  // The list has only the beginning of a long result.
  await timeline.getByRole("button", { name: "Replay of look_up" }).click();
  await timeline.getByText("until Friday").waitFor();
});

test("a long call cannot be approved before it is shown, and becomes a standing approval", async () => {
  const task = sql("select id from devart.create_task('Publish the report')");
  const publish = (text) => ({ tool: "publish", arguments: JSON.stringify({ text, to: "everyone" }), approval: true });
  assert.equal(await claim().tool(publish("word ".repeat(60_000))), "waiting");

  const held = new Promise((resolve) => void page.route("**/api/tool-calls/*", resolve, { times: 1 }));
  await page.goto("/inbox");
  const request = await held;
  assert.equal(await page.getByRole("button", { name: "Approve", exact: true }).getAttribute("aria-disabled"), "true");
  await request.continue();
  await page.getByRole("group", { name: "Arguments" }).getByText("everyone").waitFor();

  await page.getByRole("button", { name: "Request a standing approval" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Request approval" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal(sql("select pattern, agent_id from devart.approval_grants"), `publish **|${agent.id}`);
  await decide("Approve");
  await isQueued(task);

  const colleague = await signedIn("supervisor");
  const grant = sql("select id from devart.approvals where subject = 'grant'");
  assert.equal((await ask(colleague, "POST", `/api/approvals/${grant}/decision`, { decision: "approve" })).status, 200);
  await colleague.close();
  const next = claim();
  assert.equal(await next.tool(publish("Another text"), "published"), "run");
  next.complete({});
});

test("a call whose outcome is unknown shows its arguments, and is marked as done with a result", async () => {
  const task = sql("select id from devart.create_task('Pay the invoice')");
  const pay = { tool: "pay", arguments: '{"invoice":"R-204"}', effect: "once" };
  const first = claim();
  await first.tool(pay);
  await first.release();
  assert.equal(await claim().tool(pay), "waiting");

  await page.goto("/inbox");
  const asked = page.locator("section", { hasText: "Call that may have run" });
  await asked.getByRole("group", { name: "Arguments" }).getByText("R-204").waitFor();
  await page.getByRole("list", { name: "Earlier runs of this tool" }).getByText("Outcome unknown").waitFor();
  await decide("Mark call as done");
  await page.getByRole("textbox", { name: "Result" }).fill("Paid on Monday");
  await page.getByText("the agent gets it as text").waitFor();
  await inspect(page, "inbox-unknown-outcome");
  await decide("Mark call as done");
  await isQueued(task);
  assert.equal(sql(`select result from devart.task_steps where task_id = '${task}'`), '"Paid on Monday"');
  const last = claim();
  assert.equal(await last.tool(pay), "replay");
  last.complete({});
});

const notify = (text) => ({ tool: "notify", arguments: JSON.stringify({ text, to: "ann@example.org" }), effect: "once" });

/** Lets a task's second attempt reword a `once` call, and opens the decision about it. */
async function reworded(task = sql("select id from devart.create_task('Notify the customer')")) {
  const first = claim();
  await first.model("It is 10:00");
  await first.tool(notify("Your order has shipped."), "Message 1 sent");
  await first.release();
  const second = claim();
  await second.model("It is 10:05");
  assert.equal(await second.tool(notify("We shipped your order.")), "waiting");
  await page.goto("/inbox");
  await page.getByRole("list", { name: "Already ran" }).getByText("Your order has shipped.").waitFor();
  await page.getByRole("group", { name: "Arguments" }).getByText("We shipped your order.").waitFor();
  return task;
}

/** A letter only asks whether to give its answer. */
async function answerByKey(key) {
  await page.keyboard.press(key);
  await page.getByRole("dialog").waitFor();
  await page.keyboard.press("Control+Enter");
}

test("a possible repeat shows both calls, and the earlier result is used", async () => {
  const task = await reworded();
  assert.equal(await page.getByRole("article").getByRole("button", { name: /standing|Approve|Reject|Request changes/ }).count(), 0);
  await inspect(page, "inbox-repeat");
  await page.keyboard.press("Control+Enter");
  await answerByKey("Shift+U");
  await page.getByText("Not run again:").waitFor();
  await isQueued(task);
  const last = claim();
  await last.model("It is 10:10");
  assert.equal(await last.tool(notify("It is on its way.")), "replay");
  last.complete({});

  await page.goto(`/tasks/${task}`);
  await timeline.getByRole("button", { name: "Replay of notify" }).waitFor();
  await timeline.getByText("Not run: the earlier result was used").waitFor();
  assert.doesNotMatch(await timeline.innerText(), /Approved|Rejected/);
  await inspect(page, "task-earlier-result");
});

test("the earlier result is not used for another recipient", async () => {
  const task = await reworded();
  await answerByKey("Shift+U");
  await isQueued(task);
  const last = claim();
  await last.model("It is 10:10");
  const other = { ...notify(""), arguments: JSON.stringify({ text: "It is on its way.", to: "bob@example.org" }) };
  assert.equal(await last.tool(other), "waiting");
  sql(`select devart.cancel_task('${task}')`);
});

test("a possible repeat runs too if the approver says so", NIGHTLY, async () => {
  const task = await reworded();
  await decide("Run this one too");
  await isQueued(task);
  const last = claim();
  await last.model("It is 10:05");
  assert.equal(await last.tool(notify("We shipped your order."), "Message 2 sent"), "run");
  last.complete({});
});

test("an attempt with another context asks whether it is the same work", NIGHTLY, async () => {
  const task = sql("select id from devart.create_task('Pay the unpaid invoices')");
  const pay = (invoice) => ({ tool: "pay_this_invoice", arguments: "{}", effect: "once", context: { invoice } });
  const first = claim();
  await first.tool(pay("a"), "Paid R-204");
  await first.release();
  assert.equal(await claim().tool(pay("b")), "waiting");

  await page.goto("/inbox");
  await evidence.getByText(/\binvoice\b/).first().waitFor();
  await evidence.getByText("Paid R-204").waitFor();
  await inspect(page, "inbox-changed-attempt");
  await page.getByRole("button", { name: "Request a standing approval for invoice" }).click();
  assert.equal(await page.getByRole("dialog").getByLabel("Action pattern").inputValue(), "context field invoice");
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  for (const key of ["Control+Enter", "Shift+A", "r", "u"]) await page.keyboard.press(key);
  await decide("It is other work");
  await isQueued(task);

  assert.equal(await claim().tool(pay("b")), "waiting");
  await page.goto("/inbox");
  await evidence.getByText(/\binvoice\b/).first().waitFor();
  await decide("Run this one too");
  await isQueued(task);
  const last = claim();
  assert.equal(await last.tool(pay("b"), "Paid R-205"), "run");
  last.complete({});

  await page.goto(`/tasks/${task}`);
  await timeline.getByText(/The field invoice, .* it is other work/).waitFor();
  await inspect(page, "task-other-work");
});

test("an admin's own task shows both invoices first, also on a phone, and has all answers", NIGHTLY, async (t) => {
  const task = (await ask(page, "POST", "/api/tasks", { title: "Pay the next invoice" })).body.id;
  async function pay(invoice) {
    const attempt = claim();
    const refusal = await attempt.model("Pay it", "smart", system(`You pay the invoice ${invoice}.`)).catch(String);
    if (refusal.includes("attempt_differs")) return "waiting";
    return attempt.tool({ tool: "pay_invoice", arguments: "{}", effect: "once", approval: true });
  }
  assert.equal(await pay("INV-1001"), "waiting");
  const colleague = await signedIn("supervisor");
  const approval = sql(`select id from devart.approvals where subject_id = '${task}'`);
  assert.equal((await ask(colleague, "POST", `/api/approvals/${approval}/decision`, { decision: "approve" })).status, 200);
  await colleague.close();
  assert.equal(await pay("INV-1002"), "waiting");

  await page.goto("/inbox");
  const request = page.getByRole("article");
  for (const name of ["It is the same work", "It is the same work in all tasks", "It is other work", "Stop the task"]) {
    assert.equal(await request.getByRole("button", { name, exact: true }).getAttribute("aria-disabled"), null, name);
  }
  await request.getByText("Related task").waitFor();
  assert.doesNotMatch(await request.innerText(), /handler|replay|self-approval/i);
  await inspect(page, "inbox-other-invoice");

  const desktop = page.viewportSize();
  t.after(() => page.setViewportSize(desktop));
  await page.setViewportSize({ width: 390, height: 844 });
  await page.getByRole("button", { name: "Back to inbox" }).waitFor();
  const footer = await request.locator("footer").boundingBox();
  for (const invoice of ["INV-1001", "INV-1002"]) {
    const { y, height } = await evidence.getByText(invoice).first().boundingBox();
    assert.ok(y + height < footer.y, `${invoice} is in view`);
  }
  await inspect(page, "inbox-other-invoice-phone");
  await decide("Stop the task");
  await page.getByText("Task stopped:").waitFor();
  assert.equal(sql(`select status from devart.tasks where id = '${task}'`), "CANCELLED");
  await page.goto(`/tasks/${task}`);
  await timeline.getByText(/stop/i).waitFor();

  // After "other work", the call's new request still has both invoices.
  await page.setViewportSize(desktop);
  const next = sql("select id from devart.create_task('Pay another invoice')");
  for (const [invoice, decision] of [["INV-2001", "approve"], ["INV-2002", "other_work"]]) {
    assert.equal(await pay(invoice), "waiting");
    const id = sql(`select id from devart.approvals where subject_id = '${next}' and status = 'PENDING'`);
    assert.equal((await ask(page, "POST", `/api/approvals/${id}/decision`, { decision })).status, 200);
  }
  assert.equal(await pay("INV-2002"), "waiting");
  await page.goto("/inbox");
  await request.getByText(/It was approved before.*INV-2001.*INV-2002/s).waitFor();
  await inspect(page, "inbox-after-other-work");
  sql(`select devart.cancel_task('${next}')`);
});

test("an answer that would approve the user's own call is disabled, and says why", NIGHTLY, async () => {
  const own = (await ask(page, "POST", "/api/tasks", { title: "Notify the customer" })).body.id;
  await reworded(own);
  const again = page.getByRole("button", { name: "Run this one too" });
  assert.equal(await again.getAttribute("aria-disabled"), "true");
  await page.getByText(`You cannot answer “Run this one too”. ${await again.getAttribute("aria-description")}`).waitFor();
  await inspect(page, "inbox-own-repeat");
  for (const key of ["Shift+A", "u"]) await page.keyboard.press(key);
  await answerByKey("Shift+C");
  await page.getByText("Task stopped:").waitFor();
});

test("a task names the tool that its model called and that is not wrapped", NIGHTLY, async () => {
  const task = sql("select id from devart.create_task('Find the order')");
  const attempt = claim();
  const tools = [{ type: "function", function: { name: "find_order", parameters: { type: "object" } } }];
  const prompt = "call find_order {}";
  const { message } = JSON.parse(await attempt.model(prompt, "smart", [], { tools })).choices[0];
  const result = { role: "tool", tool_call_id: message.tool_calls[0].id, content: "Shipped" };
  await attempt.model("Thanks", "smart", [{ role: "user", content: prompt }, message, result], { tools });
  const note = page.getByText("Unrecorded tool: find_order");
  await page.goto(`/tasks/${task}`);
  await note.waitFor();
  attempt.complete("Found it");
  await page.reload();
  await page.getByText("Found it").waitFor();
  await note.waitFor();
  await inspect(page, "task-unrecorded-tool");
});

test("a changed request is marked, and its task is run again and forked", NIGHTLY, async () => {
  const task = sql("select id from devart.create_task('Answer the ticket')");
  const first = claim();
  await first.model("Where is my order?", "smart", system("Be brief."));
  await first.tool(notify("It has shipped."), "Sent");
  await first.release();
  await assert.rejects(claim().model("Where is my order?", "smart", system("Be polite.")), /attempt_differs/);
  await page.goto("/inbox");
  await evidence.getByText("Be polite.").waitFor();
  await inspect(page, "inbox-deploy");
  await decide("It is the same work in all tasks");
  await isQueued(task);
  const second = claim();
  await second.model("Where is my order?", "smart", system("Be polite."));
  await second.tool(notify("It has shipped."));
  await second.model("Close the ticket");
  second.complete("Closed");

  await page.goto(`/tasks/${task}`);
  const changed = "Replayed, although the request changed: the system prompt";
  await timeline.getByText(changed).waitFor();
  await timeline.getByRole("deletion").getByText("Be brief.").waitFor();
  await timeline.getByRole("insertion").getByText("Be polite.").waitFor();
  await timeline.getByRole("button", { name: "Replay of call 1" }).click();
  await page.getByRole("complementary").getByText(changed).waitFor();
  await inspect(page, "call-request-changed");
  await page.keyboard.press("Escape");

  const dialog = page.getByRole("dialog");
  await decide("Run again");
  await dialog.getByText(/2 model calls, which cost \$0\.0*[1-9]/).waitFor();
  await dialog.getByText("Run-once tools: notify", { exact: true }).waitFor();
  await inspect(page, "task-run-again");
  await dialog.getByRole("button", { name: "Run again" }).click();
  await dialog.waitFor({ state: "detached" });
  const copy = claim();
  assert.equal(await copy.tool(notify("It has shipped."), "Sent"), "run");
  copy.complete({});

  await timeline.getByRole("button", { name: "Fork from here" }).last().click();
  await page.getByRole("dialog", { name: "Fork from call 2" }).getByLabel("Capability").fill("my-laptop");
  await inspect(page, "task-fork");
  await decide("Fork task");
  await page.getByText("Original task").waitFor();
  await page.getByText("my-laptop", { exact: true }).waitFor();
  const original = await page.getByRole("link", { name: "Answer the ticket" }).getAttribute("href");
  assert.ok(original.includes(task), original);
  const fork = claim();
  await fork.model("Where is my order?", "smart", system("Be brief."));
  fork.complete({});
  await decide("Run again");
  await dialog.getByText(/^1 model call .*this fork/).waitFor();
  await dialog.getByText("Run-once tools: notify").waitFor();
  await page.keyboard.press("Escape");
  await inspect(page, "task-forked");

  for (const [role, promptRole] of [["supervisor", "admin"], ["viewer", "viewer"]]) {
    sql(`update devart.projects set prompt_role = '${promptRole}'`);
    const other = await signedIn(role, `/tasks/${task}`);
    await other.getByRole("button", { name: "Call 2 to smart" }).waitFor();
    assert.equal(await other.getByRole("button", { name: "Fork from here" }).count(), 0, role);
    await other.close();
  }
});

test("an approval that waits in place is reached from its task, and shows an earlier run of 8 MB", NIGHTLY, async () => {
  await startRealtime();
  const task = sql("select id from devart.create_task('Send the newsletter')");
  const attempt = claim();
  const long = `${"word ".repeat(1_600_000)}The end`;
  await attempt.tool(notify(long), long);
  await page.goto(`/tasks/${task}`);
  await page.getByRole("region", { name: "Why is it not done?" }).waitFor();
  await isLive(page);
  const call = { ...notify("One correction."), approval: true, wait: 600 };
  assert.equal(await attempt.tool(call), "pending");

  const review = page.getByRole("link", { name: "Review in the inbox" });
  await review.waitFor();
  await inspect(page, "task-waits-in-place");
  await review.click();
  const earlier = page.getByRole("list", { name: "Earlier runs of this tool" });
  // The page before the first is the last.
  await earlier.getByRole("button", { name: "Previous page" }).first().click();
  await earlier.getByText("The end").waitFor();
  assert.ok((await earlier.textContent()).length < 300_000);
  await earlier.getByRole("button", { name: "Previous page" }).last().click();
  await earlier.getByText("The end").nth(1).waitFor();
  await inspect(page, "inbox-earlier-runs");
  await decide("Approve");
  await page.getByText("Approved:").waitFor();
  assert.equal(await attempt.tool(call, "Sent"), "run");
  attempt.complete({});
});

test("an approver changes the amount of a budget request", NIGHTLY, async () => {
  sql("select devart.add_model('dear', 'mock', input_price => 100, output_price => 400, budget_usd => 0.001)");
  const task = sql("select id from devart.create_task('Write the summary')");
  await assert.rejects(claim().model("Hello", "dear"), /budget/);

  await page.goto("/inbox");
  await decide("Change amount");
  const amount = page.getByRole("textbox", { name: "Amount to approve" });
  const requested = sql(`select detail ->> 'needed_usd' from devart.approvals where subject_id = '${task}'`);
  assert.equal(Number(await amount.inputValue()), Number(requested));
  await inspect(page, "inbox-budget-amount");
  await amount.fill("0.000001");
  await decide("Approve $0.000001");
  await page.getByText("must be at least").first().waitFor();
  await amount.fill("50");
  await decide("Approve $50.00");
  await isQueued(task);
  assert.equal(Number(sql("select budget_usd from devart.service_registry where name = 'dear'")), 50);
});

test("Health lists the gateway, and without one its tool servers are offline", NIGHTLY, async (t) => {
  await page.goto("/health");
  await page.getByRole("table", { name: "Gateways" }).getByText("2 tool servers").waitFor();
  await inspect(page, "health-gateway");

  sql("alter table devart.gateways add constraint no_reports check (false) not valid; delete from devart.gateways");
  t.after(() => sql("alter table devart.gateways drop constraint no_reports"));
  await page.reload();
  await page.getByText("The gateway is down").waitFor();
  await page.goto("/tools?tab=servers");
  await page.getByRole("table", { name: "Tool servers" }).getByRole("row", { name: "clock" }).getByText("Offline").waitFor();
  await inspect(page, "tools-offline");
});
