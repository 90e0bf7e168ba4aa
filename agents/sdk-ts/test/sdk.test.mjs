import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { createOpenAI } from "@ai-sdk/openai";
import { generateText, RetryError } from "ai";
import { Agent, TaskFailed } from "devart";
import OpenAI from "openai";
import ts from "typescript";
import { admin, assertTask, call, eventually, register, setting, start } from "./support.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const paced = join(root, "test/paced-agent.mjs");

/** A fetch that delivers each request but replaces its first response by a proxy's page. */
function losingResponses() {
  const seen = new Set();
  return async (url, request) => {
    const response = await fetch(url, request);
    const id = `${url} ${request.body} ${request.headers.get("Idempotency-Key")}`;
    if (seen.has(id)) return response;
    seen.add(id);
    await response.text();
    return new Response("<h1>Bad Gateway</h1>", { status: 502 });
  };
}

async function ask(task, model) {
  const openai = new OpenAI(await task.gateway());
  const messages = [{ role: "user", content: "mock:say=Hello" }];
  return (await openai.chat.completions.create({ model, messages })).choices[0].message.content;
}

async function approve(taskId) {
  const { items } = await admin("GET", "/approvals?status=PENDING&limit=200");
  const { id } = items.find((approval) => approval.subject_id === taskId);
  // The admin created the task, and cannot approve its requests.
  const supervisor = { Authorization: `Bearer ${setting("DEVART_TOKEN")}` };
  await call(supervisor, "POST", `/approvals/${id}/decision`, { decision: "approve" });
}

test("a child runs under its parent's concurrency key while the parent waits", async () => {
  const { run, create, capability } = await register();
  const slot = { concurrency_key: capability, concurrency_limit: 1 };
  const id = await create(slot);
  let child;
  async function handle(task) {
    if (task.id !== id) return "synced";
    child = await task.createChild("sync", { title: "Sync", required_capabilities: [capability], ...slot });
    return (await task.waitForChildren())[0].result;
  }

  await run(handle, { maxTasks: 3 });
  await assertTask(child.id, slot);
  await assertTask(id, { status: "DONE", result: "synced" });
});

test("a task that meets a rate limit is requeued and uses no retry", async () => {
  const { id: scope_id, run, create } = await register();
  await admin("PUT", "/rate-limits", { scope: "agent", scope_id, requests_per_minute: 1 });
  const id = await create({ max_retries: 0 });
  await run(async (task) => {
    const openai = new OpenAI({ ...(await task.gateway()), maxRetries: 0 });
    for (let n = 0; n < 5; n++) await openai.responses.create({ model: "mock", input: "Hi" });
  });
  const task = await assertTask(id, { status: "SCHEDULED", retry_count: 0 });
  assert.match(task.last_error, /^Rate-limited: the agent/);
  await admin("POST", `/tasks/${id}/cancel`, {});
});

test("an outage of the gateway's database uses no retry", async () => {
  const { run, create } = await register();
  const id = await create();
  const headers = { "x-devart-error": "database_unavailable" };
  const fetch = async () => Response.json({ error: { message: "away" } }, { status: 503, headers });
  await run(async (task) => {
    const openai = new OpenAI({ ...(await task.gateway()), maxRetries: 0, fetch });
    await openai.responses.create({ model: "mock", input: "Hi" });
  });
  const task = await assertTask(id, { retry_count: 0 });
  assert.match(task.last_error, /cannot continue it at the moment/);
  await admin("POST", `/tasks/${id}/cancel`, {});
});

test("a parent gets every result, although they exceed a wait's outcome", async () => {
  const { run, create, capability } = await register();
  const id = await create();
  const letters = [..."abcdef"];
  async function handle(task) {
    if (task.id !== id) return task.title.repeat(250_000);
    for (const title of letters) await task.createChild(title, { title, required_capabilities: [capability] });
    return (await task.waitForChildren()).map((it) => [it.title, it.result === it.title.repeat(250_000)]);
  }

  await run(handle, { maxTasks: 8 });
  await assertTask(id, { status: "DONE", result: letters.map((it) => [it, true]) });
});

test("steps, waits, approvals and children happen once although responses are lost", async () => {
  const { agent, run, create } = await register({ fetch: losingResponses() });
  const helper = await register();
  const id = await create();
  const ran = [];
  async function handle(task) {
    const page = await task.step("page", () => ran.push(1) && { z: new Date(0), a: "\0" }, { effect: "idempotent" });
    const second = await task.step("page", () => void ran.push(2), { effect: "once", numbered: true });
    await task.createChild("half", { title: "Half", required_capabilities: [helper.capability] });
    const children = await task.waitForChildren();
    const event = await task.waitForEvent("ready", { key: task.id });
    await task.sleepUntil(new Date(0));
    const approval = await task.requestApproval("deploy");
    await task.useApproval(approval, "deploy");
    await task.finishApproval(approval);
    return [page, Object.keys(page), second, children.map((it) => it.result), event.payload];
  }

  await run(handle);
  await assertTask(id, { status: "WAITING" });
  await helper.run(() => 21);
  await run(handle);
  await assertTask(id, { status: "WAITING" });
  await agent.emitEvent("ready", { key: id, payload: "go" });
  await run(handle);
  await approve(id);
  await run(handle);

  const page = { z: "1970-01-01T00:00:00.000Z", a: "\\x00" };
  const result = [page, ["z", "a"], null, [21], "go"];
  await assertTask(id, { status: "DONE", result, attempt: 4, retry_count: 0 });
  assert.deepEqual(ran, [1, 2]);
});

test("a failed irreversible step runs again only after approval", async () => {
  const { run, create } = await register();
  const id = await create();
  let sent = 0;
  const send = (task) =>
    task.step("send", () => (++sent === 1 ? assert.fail("timeout") : sent), { effect: "once" });
  const handle = (task) => send(task).catch(() => send(task));
  await run(handle);
  assert.equal(sent, 1);
  await approve(id);
  await run(handle);
  await assertTask(id, { status: "DONE", result: 2 });
});

test("a task that is over budget waits, uses no retry and pays once", async () => {
  const { run, create, capability, warnings } = await register();
  const model = { name: capability, provider: "mock", input_price: 1, output_price: 4 };
  const tight = await admin("POST", "/models", { ...model, budget_usd: 0.001 });
  const id = await create();
  const wrap = (cause) => Promise.reject(new Error("as a framework does", { cause }));
  const handle = async (task) => [
    await ask(task, "mock"),
    await task.step("ask", () => ask(task, tight.name).catch(wrap), { effect: "pure" }),
  ];

  await run(handle);
  await assertTask(id, { status: "AWAITING_APPROVAL" });
  await admin("POST", `/services/${tight.id}/increase-budget`, { amount_usd: 1 });
  await run(handle);

  await assertTask(id, { status: "DONE", result: ["Hello", "Hello"], retry_count: 0 });
  const { items } = await admin("GET", `/model-calls?task_id=${id}`);
  assert.equal(items.filter((it) => it.cost_usd > 0).length, 2);
  assert.equal(items.filter((it) => it.replayed).length, 1);
  assert.deepEqual(warnings.filter((message) => message.includes(id)), []);
});

test("an error is retried unless no retry can help, and harms only its task", async () => {
  const { run, create } = await register();
  const later = new TaskFailed("busy", { retryAfterSeconds: 3600 });
  const twice = (task) => Promise.all([1, 2].map((n) => task.step("same", () => n, { effect: "pure" })));
  const cases = [
    [() => Promise.reject(later), "SCHEDULED", /^busy$/],
    [() => Promise.reject(new TaskFailed("no", { retryable: false })), "FAILED", /^no$/],
    [() => ({ seen: new Set() }), "FAILED", /a Set at "seen" is not JSON serializable/],
    [(task) => task.step("big", () => "x".repeat(2 ** 21), { effect: "pure" }), "FAILED", /step "big" cannot be saved/],
    [(task) => task.step("wait", () => task.waitForEvent("never"), { effect: "pure" }), "FAILED", /step/],
    [twice, "FAILED", /unique names/],
    [(task) => ask(task, "no-such-model"), "FAILED", /no-such-model/],
  ];
  const ids = await Promise.all(cases.map((_, index) => create({ payload: { index } })));
  await run((task) => cases[task.payload.index][0](task), { maxTasks: ids.length, concurrency: 3 });
  for (const [index, [, status, error]] of cases.entries()) {
    assert.match((await assertTask(ids[index], { status })).last_error, error);
  }
  await admin("POST", `/tasks/${ids[0]}/cancel`, {});

  const id = await create({ max_retries: 1 });
  await run((task) => (task.attempt === 1 ? JSON.parse("{") : "fixed"), { maxTasks: 2 });
  await assertTask(id, { status: "DONE", result: "fixed", retry_count: 1 });
});

test("a provider's 400 fails the task at once, and another server's 404 does not", async () => {
  const { run, create } = await register();
  const input = (status) => `mock:status=${status}`;
  const openai = async (task, status = 400) =>
    new OpenAI({ ...(await task.gateway()), maxRetries: 0 }).chat.completions.create({
      model: "mock",
      messages: [{ role: "user", content: input(status) }],
    });
  const vercel = async (task, status = 400) => {
    const model = createOpenAI(await task.gateway()).chat("mock");
    return generateText({ model, prompt: input(status), maxRetries: 0 });
  };
  const fail = (fields) => Promise.reject(Object.assign(new Error("refused"), fields));
  const retried = (error) =>
    Promise.reject(new RetryError({ message: "no", reason: "errorNotRetryable", errors: [error] }));
  const cases = [
    [openai, true],
    [vercel, true],
    [(task) => vercel(task).catch(retried), true],
    // As LangChain's middleware wraps an error.
    [(task) => openai(task).catch((cause) => fail({ cause })), true],
    // The fields of an error of @anthropic-ai/sdk.
    [() => fail({ status: 413, headers: new Headers(), error: { type: "error" } }), true],
    [(task) => openai(task, 500), false],
    [(task) => vercel(task, 500), false],
    [() => fail({ status: 404, cause: new Response("", { status: 404 }) }), false],
    [() => fail({ name: "AI_DownloadError", statusCode: 404 }), false],
  ];
  for (const [handler, isPermanent] of cases) {
    const id = await create();
    await run((task) => handler(task));
    const task = await admin("GET", `/tasks/${id}`);
    assert.equal(task.status === "FAILED", isPermanent, `${handler} ${task.last_error}`);
    if (!isPermanent) await admin("POST", `/tasks/${id}/cancel`, {});
  }
});

test("heartbeats extend the lease, and cancelling the task aborts its signal", async () => {
  const { run, create } = await register();
  const id = await create();
  const expiry = async () => (await admin("GET", `/tasks/${id}`)).lease_expires_at;
  let reason;
  async function handle(task) {
    const first = await expiry();
    await eventually(async () => (await expiry()) > first);
    await Promise.all([once(task.signal, "abort"), admin("POST", `/tasks/${id}/cancel`, {})]);
    reason = task.signal.reason;
  }
  await run(handle, { heartbeatSeconds: 1 });
  assert.equal(reason.code, "lease_lost");
  await assertTask(id, { status: "CANCELLED" });
});

test("a cancelled task keeps its key's slot until its handler has returned", async () => {
  const { run, create, capability } = await register();
  const [first, next] = [await create({ concurrency_key: capability }), await create({ concurrency_key: capability })];
  let meanwhile;
  async function handle(task) {
    await Promise.all([once(task.signal, "abort"), admin("POST", `/tasks/${first}/cancel`, {})]);
    meanwhile = await admin("GET", `/tasks/${next}/why`);
  }
  await run(handle, { heartbeatSeconds: 1 });
  assert.match(meanwhile.why, /for an agent to stop/);
  assert.equal((await admin("GET", `/tasks/${next}/why`)).concurrency.running, 0);
  await run(() => "done");
  await assertTask(next, { status: "DONE" });
});

test("log lines arrive in order before the task ends", async () => {
  const { run, create } = await register();
  const id = await create();
  await run((task) => {
    task.log.info("one");
    task.log.warn("two\0");
  });
  const { items } = await admin("GET", `/tasks/${id}/logs`);
  const lines = items.map(({ level, message }) => `${level} ${message}`);
  assert.deepEqual(lines, ["info one", "warning two\\x00"]);
});

test("a wrong key ends the run with an error, and deactivation ends it normally", async () => {
  const wrong = new Agent({ apiKey: "dva_wrong" });
  await assert.rejects(wrong.run(assert.fail, { handleSignals: false }), { status: 401 });
  const { id, run } = await register();
  await admin("PUT", `/agents/${id}/activation`, { active: false });
  assert.equal(await run(assert.fail), 0);
});

test("a second signal requeues the task, and a single one lets it finish", async (t) => {
  const { key, create } = await register();
  const id = await create({ payload: { text: "hello" } });
  async function signalled() {
    const agent = start(t, key, process.execPath, [paced]);
    await agent.prints(/running second/);
    agent.child.kill("SIGTERM");
    await agent.prints(/stopping after 1/);
    return agent;
  }

  const first = await signalled();
  first.child.kill("SIGINT");
  await first.succeeds();
  await assertTask(id, { status: "TODO", retry_count: 0 });

  const second = await signalled();
  second.child.stdin.end();
  await second.succeeds();
  await assertTask(id, { status: "DONE", result: "hello typescript", retry_count: 0 });
});

test("the example runs on the packed package", async (t) => {
  const cwd = await mkdtemp(join(tmpdir(), "devart-ts-"));
  t.after(() => rm(cwd, { recursive: true }));
  const npm = (...parameters) => execFileSync("npm", parameters, { cwd, stdio: "pipe" });
  await writeFile(join(cwd, "package.json"), '{"type": "module"}');
  // Without scripts: other tests are reading the build.
  const [{ filename }] = JSON.parse(npm("pack", root, "--ignore-scripts", "--json"));
  npm("install", `./${filename}`, "--offline", "--no-audit");
  await symlink(join(root, "node_modules/openai"), join(cwd, "node_modules/openai"));
  const source = await readFile(join(root, "example/agent.ts"), "utf8");
  await writeFile(join(cwd, "agent.js"), ts.transpile(source, { target: ts.ScriptTarget.ES2022 }));

  const { key, create } = await register();
  const id = await create({ payload: { question: "Why?" }, max_retries: 0 });
  const { child } = start(t, key, process.execPath, ["agent.js"], { cwd });
  await eventually(async () => child.exitCode ?? (await admin("GET", `/tasks/${id}`)).finished_at);
  assert.match((await assertTask(id, { status: "DONE" })).result.answer, /mock reply/);
});

test("a key works only in its project", async () => {
  const own = await register({ project: "default" });
  await own.create();
  assert.equal(await own.run(() => null), 1);
  const foreign = await register({ project: "sales" });
  await assert.rejects(foreign.run(() => null), /project "sales"/);
  assert.throws(() => new Agent({ apiKey: own.key, project: "two words" }), /must be a name/);
});
