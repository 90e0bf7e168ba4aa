// A support chat in a second project, as its members see it. Every text of the customer is markup.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { afterEach, test } from "node:test";
import { inspect } from "./inspection.mjs";
import { account, API_URL, isIn, isLive, NIGHTLY, signIn, sql, startRealtime, visitor } from "./surroundings.mjs";

const { GATEWAY_URL } = process.env;
const MARKUP = '<img src=x class=injected onerror="localStorage.ran=1">';
const CUSTOMER = `Bäckerei ${MARKUP}`;
const HTML = `<!doctype html><script>localStorage.ran = 1</script>${MARKUP}`;

const lead = account("viewer");
sql(`delete from devart.user_roles where role = 'viewer';
     select devart.add_model('smart', 'mock', input_price => 1, output_price => 1000, max_output_tokens => 100);
     select devart.create_project('support');
     select devart.set_project_member('support', '${lead}', 'admin')`);
const inProject = (text) => sql(`set devart.project = 'support'; ${text}`);
const agent = JSON.parse(inProject("select devart.register_agent('support')"));
await startRealtime();
// Without the Content-Security-Policy, which would hide markup that the console fails to escape.
const page = await visitor({ baseURL: `${API_URL}/p/support/`, bypassCSP: true });
await page.goto("tasks");
await signIn(page, lead);
await isIn(page);

const bearer = (token) => ({ authorization: `Bearer ${token}` });
const session = await page.evaluate(() => JSON.parse(localStorage.getItem("devart.session")));
const asApp = { ...bearer(session.access_token), "x-devart-project": "support" };
const asAgent = { "x-agent-key": agent.api_key };
const button = (name) => page.getByRole("button", { name, exact: true });
const tab = (name) => page.getByRole("tab", { name }).click();

/** A text is sent as an HTML file, anything else as JSON. */
async function post(path, credentials, body) {
  const isFile = typeof body === "string";
  const headers = { ...credentials, "content-type": isFile ? "text/html" : "application/json" };
  const response = await fetch(`${API_URL}/api/${path}`, { method: "POST", headers, body: isFile ? body : JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, text);
  return text && JSON.parse(text);
}

/** Claims the next task, and returns what an agent can do with it. */
function claim() {
  const [task_id, lease_token, key] = inProject(`select task_id, lease_token, devart.gateway_token(task_id, lease_token)
    from devart.claim_next_task('${agent.id}')`).split("|");
  inProject(`select devart.extend_lease('${task_id}', '${lease_token}', 600)`);
  let offset = 0;
  return {
    send: (path, body) => post(`tasks/${task_id}/${path}`, asAgent, { lease_token, ...body }),
    write: (name) => post(`tasks/${task_id}/files?name=${name}`, { ...asAgent, "x-lease-token": lease_token }, HTML),
    stream: (chunk) => post("streams", asAgent, { writes: [{ task_id, lease_token, offset: offset++, items: [{ chunk }] }] }),
    complete: (result) => inProject(`select devart.complete_task('${task_id}', '${lease_token}', '${JSON.stringify(result)}')`),
    async model(content) {
      const headers = { ...bearer(key), "content-type": "application/json" };
      const body = JSON.stringify({ model: "smart", messages: [{ role: "user", content }] });
      const response = await fetch(`${GATEWAY_URL}/v1/chat/completions`, { method: "POST", headers, body });
      await response.text();
      return response.status;
    },
  };
}

async function assertInert() {
  assert.equal(await page.locator(".injected").count(), 0);
  assert.equal(await page.evaluate(() => localStorage.getItem("ran")), null);
  assert.equal(page.context().pages().length, 1);
}
afterEach(assertInert);

async function check(name) {
  await assertInert();
  await inspect(page, `applications-${name}`);
}

const turn = { customer: CUSTOMER, conversation: `chat ${MARKUP}` };
const upload = await post(`files?name=${encodeURIComponent(`${MARKUP}.html`)}`, asApp, HTML);
const task = await post("tasks", asApp, { ...turn, title: `I want a refund ${MARKUP}`, files: [upload.id] });
let attempt = claim();

test("an HTML file is saved unchanged and never opened", async () => {
  await attempt.write("receipt.html");
  await page.goto(`tasks/${task.id}`);
  for (const name of [`${MARKUP}.html`, "receipt.html"]) {
    const download = page.waitForEvent("download");
    await button(`Download ${name}`).click();
    assert.equal(await readFile(await (await download).path(), "utf8"), HTML);
  }
  assert.equal(await page.locator("iframe, object, embed").count(), 0);
});

test("the output appears live, and once although a second attempt rewrites it", async () => {
  await tab("Output");
  await page.getByText("Nothing has been streamed yet").waitFor();
  const output = page.getByRole("log", { name: "Output" });
  for (const chunk of ["You wrote ", "a draft"]) await attempt.stream(chunk);
  await output.getByText("You wrote a draft").waitFor();
  await attempt.send("release", {});
  attempt = claim();
  for (const chunk of ["You wrote ", { type: "data-note", data: MARKUP }, MARKUP]) await attempt.stream(chunk);
  await output.getByText(MARKUP).waitFor();
  assert.equal(await output.innerText(), `You wrote ${MARKUP}`);
  await check("output");
});

test("a task links to its question, which is answered by keyboard", async () => {
  const question = { step: "ask:1", text: `Why ${MARKUP}?` };
  await isLive(page);
  await attempt.send("questions", question);
  await page.getByText("This task is waiting for an answer").waitFor();
  await check("waiting");
  await page.getByRole("link", { name: "Review in the inbox" }).click();
  await page.getByRole("article", { name: question.text }).getByRole("link", { name: CUSTOMER }).waitFor();
  await page.keyboard.press("a");
  await page.getByRole("textbox", { name: "Answer" }).fill(MARKUP);
  await page.keyboard.press("Control+Enter");
  await page.getByText("Your inbox is empty").waitFor();
  attempt = claim();
  assert.equal((await attempt.send("questions", question)).outcome.answer, MARKUP);
});

test("an answer that fails its schema is explained, and can be corrected", async () => {
  const properties = { order: { type: "string", pattern: "^A-", description: MARKUP }, opened: { type: "boolean" } };
  const question = { step: "ask:2", text: "Which order?", schema: { type: "object", properties, required: ["order", "opened"] } };
  await attempt.send("questions", question);
  await button("Answer").click();
  const order = page.getByRole("textbox", { name: "order" });
  await order.fill("1001");
  await check("question");
  await button("Send answer").click();
  await page.getByText(/must match the pattern \^A-/).first().waitFor();
  await order.fill("A-1001");
  await button("Send answer").click();
  await page.getByText("Your inbox is empty").waitFor();
  attempt = claim();
  assert.deepEqual((await attempt.send("questions", question)).outcome.answer, { order: "A-1001", opened: false });
});

test("a customer's confirmation is no ordinary approval, and the timeline says who answered", async () => {
  const call = (tool) => ({ tool, arguments: JSON.stringify({ reason: MARKUP }), occurrence: 1, approval: true, approver: "customer" });
  await attempt.send("tool-calls", call("close_account"));
  await page.goto("inbox");
  await page.getByText("The customer is asked to confirm this call").waitFor();
  await page.getByRole("group", { name: "Arguments" }).getByText(MARKUP).waitFor();
  assert.equal(await button("Approve").count(), 0);
  await check("confirmation");
  await button("Decline for the customer").click();
  await page.getByText("Your inbox is empty").waitFor();

  attempt = claim();
  for (const tool of ["close_account", "refund"]) await attempt.send("tool-calls", call(tool));
  const { token } = await post(`tasks/${task.id}/access-token`, asApp, {});
  const asked = sql("select id from devart.approvals where status = 'PENDING'");
  await post(`tasks/${task.id}/questions/${asked}/answer`, bearer(token), { answer: true });
  attempt = claim();
  const { call_id } = await attempt.send("tool-calls", call("refund"));
  await attempt.send(`tool-calls/${call_id}/finish`, { result: "true" });
  assert.equal(await attempt.model(`mock:tokens=50 ${MARKUP}`), 200);
  attempt.complete(`Refunded ${MARKUP}`);

  await page.goto(`tasks/${task.id}`);
  await tab("Timeline");
  const timeline = page.getByRole("list", { name: "Task timeline" });
  for (const text of ["Which order?", "Declined on the customer's behalf", "Confirmed by the customer"]) {
    await timeline.getByText(text).scrollIntoViewIfNeeded();
  }
  await check("timeline");
});

test("a conversation's turns are shown together, oldest first", async () => {
  await post("tasks", asApp, { ...turn, title: "Thank you" });
  await page.goto(`tasks?open=task:${task.id}`);
  const turns = page.getByRole("list", { name: "Conversation" });
  await turns.getByText("Thank you").waitFor();
  claim().complete("You are welcome");
  await turns.getByText("You are welcome").waitFor();
  assert.deepEqual(await turns.getByRole("paragraph").allInnerTexts(), [task.title, `Refunded ${MARKUP}`, "Thank you", "You are welcome"]);
  await check("conversation");
});

test("replaced turns are marked and folded, below the customer", NIGHTLY, async () => {
  const back = page.url();
  let last;
  for (const [title, isEdit] of [["Hello"], ["Is it blue?"], ["Is it blue?", true], ["Is it green?", true]]) {
    last = await post("tasks", asApp, { title, customer: "c_6", conversation: "colour", replaces: isEdit && last.id });
    claim().complete("Yes");
  }
  await page.goto(`tasks?open=task:${last.id}`);
  const turns = page.getByRole("list", { name: "Conversation" });
  const folded = turns.getByText("2 turns were replaced");
  await folded.waitFor();
  assert.deepEqual(await turns.getByRole("paragraph").allInnerTexts(), ["Hello", "Yes", "Is it green?", "Yes"]);
  assert.ok((await page.getByRole("link", { name: "c_6" }).boundingBox()).y < (await turns.boundingBox()).y);
  await check("folded");
  await folded.click();
  await turns.getByText("Replaced", { exact: true }).nth(1).waitFor();
  await check("replaced");
  await page.goto(back);
});

test("the top search finds a wrong answer, which opens as Markdown with the word marked", NIGHTLY, async () => {
  await post("tasks", asApp, { title: "Can I wash it?", customer: "c_9", conversation: "care" });
  claim().complete("It is **dishwasher safe**: ![label](https://example.org/label.png)");
  const back = page.url();
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox").fill("Dishwasher");
  await page.getByRole("option", { name: /Can I wash it.*dishwasher/ }).waitFor();
  await check("palette");
  await page.getByRole("option", { name: "Can I wash it" }).click();
  const turns = page.getByRole("list", { name: "Conversation" });
  await turns.locator("strong mark").getByText("dishwasher").waitFor();
  assert.equal(await turns.locator("img").count(), 0);
  assert.ok((await turns.boundingBox()).y < 300);
  await check("answer");
  await page.goto(back);
});

test("tasks, calls and costs are found by customer", NIGHTLY, async () => {
  await post("tasks", asApp, { title: "Where is my parcel?", customer: "c_7" });
  attempt = claim();
  assert.equal(await attempt.model("mock:tokens=20"), 200);
  attempt.complete("On its way");
  await page.getByRole("link", { name: CUSTOMER }).click();
  await page.getByRole("row", { name: /Thank you.*Bäckerei/ }).waitFor();
  assert.equal(await page.getByText("Where is my parcel?").count(), 0);
  await check("tasks");

  await page.goto("calls");
  await page.getByRole("row", { name: "refund" }).waitFor();
  await button("Filter").click();
  await page.getByRole("textbox", { name: "Customer" }).pressSequentially("c_7");
  await page.getByText("Customer: c_7").waitFor();
  await page.getByRole("row", { name: /c_7.*parcel/ }).waitFor();
  assert.equal(await page.getByRole("row", { name: "refund" }).count(), 0);
  await check("calls");

  await page.goto("costs?tab=report");
  await page.getByRole("combobox").filter({ hasText: "User" }).click();
  await page.getByRole("option", { name: "Customer" }).click();
  await page.getByRole("row", { name: /Bäckerei.*\$0\.05/ }).waitFor();
  await page.getByRole("row", { name: /c_7.*\$0\.02/ }).waitFor();
  await check("costs");
});

test("an admin limits customers and tasks, and overrides the default for one customer", NIGHTLY, async () => {
  await page.goto("services?tab=budgets");
  await button("Set limits").click();
  const form = page.getByRole("dialog");
  const limits = { "Budget per customer": "5", "Budget per task": "2", "Paid model calls per task": "1" };
  for (const [label, value] of Object.entries(limits)) await form.getByLabel(label).fill(value);
  await check("limits");
  await form.getByRole("button", { name: "Set limits" }).click();
  await page.getByText("Per task: $2.00, 1 paid call").waitFor();

  // The admin could not approve a request of their own task.
  inProject(`insert into devart.tasks (title, customer) values ('Go in circles', '${CUSTOMER}')`);
  attempt = claim();
  assert.equal(await attempt.model("mock:tokens=50"), 200);
  // The first already has a budget, from the default.
  for (const customer of [CUSTOMER, "c_8"]) {
    await button("Add budget").first().click();
    await form.getByLabel("Scope").click();
    await page.getByRole("option", { name: "Customer" }).click();
    await form.getByLabel("Customer ID").fill(customer);
    await form.getByLabel("Limit", { exact: true }).fill("50");
    await form.getByRole("button", { name: "Add budget" }).click();
    await page.getByRole("row", { name: customer }).getByText("$50.00").waitFor();
  }
  await page.getByRole("row", { name: CUSTOMER }).getByText("$0.05").waitFor();
  await check("budgets");
});

test("a task at its limit on calls continues after an approval without an amount", NIGHTLY, async () => {
  assert.equal(await attempt.model("Once more"), 402);
  await page.goto("inbox");
  await button("Allow more calls").waitFor();
  assert.equal(await page.getByRole("button", { name: /Change amount|Use another service/ }).count(), 0);
  await check("call-limit");
  await page.getByRole("link", { name: "Open task" }).click();
  await tab("Costs");
  await page.getByText("$1.95 left").waitFor();
  await check("task-budget");
  await page.keyboard.press("Escape");
  await button("Allow more calls").click();
  await page.getByText("Your inbox is empty").waitFor();
  attempt = claim();
  assert.equal(await attempt.model("Once more"), 200);
  attempt.complete("Done");
});
