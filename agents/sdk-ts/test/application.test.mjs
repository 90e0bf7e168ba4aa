import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { describe, it } from "node:test";
import { runInNewContext } from "node:vm";
import { createOpenAI } from "@ai-sdk/openai";
import { AbstractChat, jsonSchema, stepCountIs, streamText } from "ai";
import { Devart, TaskFailed } from "devart";
import { DevartChatTransport, taskOutput } from "devart/ai-sdk";
import { openTask } from "devart/browser";
import { admin, eventually, register, setting } from "./support.mjs";

const apiUrl = setting("DEVART_API_URL");
const account = { name: `ts-${randomUUID()}`, role: "supervisor", scopes: ["tasks"] };
const { api_key: apiKey } = await admin("POST", "/service-accounts", account);
const app = new Devart({ apiKey });
const token = async (id) => (await app.tasks.get(id)).accessToken();

async function setUp(options) {
  const agent = await register(options);
  const create = (message = "Hello", more = {}) =>
    app.tasks.create(message, { capability: agent.capability, ...more });
  return { ...agent, create };
}

/** Returns a stream's chunks and resets, and answers its questions in turn. */
async function read(task, ...answers) {
  const seen = [];
  for await (const { type, data } of task.stream()) {
    if (type === "chunk") seen.push(data);
    if (type === "reset") seen.push("RESET");
    if (type === "question") await task.answer(data, answers.shift());
  }
  return seen;
}

/** The class behind `useChat`, with its state in an array instead of React. */
function chatOf(options) {
  const transport = new DevartChatTransport({ apiUrl, token, ...options });
  const state = {
    status: "ready",
    messages: [],
    snapshot: (value) => structuredClone(value),
    pushMessage: (message) => state.messages.push(message),
    replaceMessage: (index, message) => (state.messages[index] = structuredClone(message)),
  };
  const chat = new AbstractChat({ transport, state });
  const question = () => eventually(() => assert.ifError(chat.error) ?? taskOutput(chat.lastMessage)?.question);
  const texts = () => chat.messages.map(({ parts }) => parts.flatMap((part) => part.text ?? []).join("|"));
  return { chat, transport, question, texts };
}

function say(task, delta) {
  const id = randomUUID();
  task.stream({ type: "text-start", id });
  task.stream({ type: "text-delta", id, delta });
  task.stream({ type: "text-end", id });
}

describe("applications", { concurrency: true, timeout: 120_000 }, () => {
  it("passes messages, files and history through a conversation", async () => {
    const { create, run } = await setUp();
    const turn = { customer: randomUUID(), conversation: randomUUID() };
    const [bytes, long] = [randomBytes(3 * 2 ** 20), `Hi\n${"😀".repeat(600)}`];
    const files = [new File([bytes], "reçu #1.pdf", { type: "application/pdf" })];
    const options = { ...turn, files, budget_usd: 0.5, key: randomUUID() };
    const first = await create(long, options);
    assert.equal((await create(long, options)).id, first.id);
    const second = await create("Again", turn);
    await run(async (task) => {
      await task.writeFile("out/copy.pdf", await task.readFile("reçu #1.pdf"));
      return (await task.files()).map((file) => file.content_type);
    });
    await run(async (task) => {
      const [{ message, result, files }] = await task.history();
      assert.equal(await task.customer(), turn.customer);
      return [task.message, message, result, (await task.readFile(files[0])).size];
    });
    assert.deepEqual(await second.result(), ["Again", long, ["application/pdf"], bytes.length]);
    const browser = openTask(first.id, { apiUrl, token });
    assert.ok(bytes.equals(Buffer.from(await (await browser.readFile("out/copy.pdf")).arrayBuffer())));
    await assert.rejects(browser.readFile("reçu #1.pdf"), /has no output file/);
    assert.deepEqual((await app.tasks.list(turn)).map((task) => task.message), ["Again", long]);
  });

  it("says why a task has no result", async () => {
    const { create, run } = await setUp();
    const task = await create();
    await assert.rejects(task.result({ timeoutSeconds: 0 }), { name: "TaskNotDone", timedOut: true });
    await assert.rejects(task.result({ signal: AbortSignal.timeout(20) }), { name: "TimeoutError" });
    await run(() => Promise.reject(new TaskFailed("out of tea", { retryable: false })));
    await assert.rejects(task.result(), { timedOut: false, message: /FAILED: out of tea/ });
  });

  it("names the cause of bad input", async () => {
    const { agent, create, key } = await setUp();
    await assert.rejects(create("Hi", { files: [new File(["x"], "../x")] }), /name/);
    await assert.rejects(create("Hi", { files: [new File([new Uint8Array(26 << 20)], "x")] }), /25 MiB/);
    await assert.rejects(create("Hi", { files: ["a.pdf"] }), /new File/);
    await assert.rejects(create(" "), /not empty/);
    await assert.rejects(app.tasks.list({ customer: undefined }), /customer has no value/);
    await assert.rejects(app.tasks.get(".."), /UUID/);
    await assert.rejects(app.workflows.run("missing"), /no workflow/);
    await assert.rejects(openTask(randomUUID(), { apiUrl, token: () => apiKey }).output(), /accessToken/);
    assert.throws(() => new Devart({ apiKey: key }), /service-account add/);
    assert.throws(() => agent.tool("pay", assert.fail, { effect: "idempotent", approver: "customer" }), /option approval/);
  });

  it("runs a workflow for a customer, and emits its event", async () => {
    const { capability: name, run } = await setUp();
    const templates = [{ key: "a", title_template: "A", required_capabilities: [name] }];
    await admin("POST", "/workflows", { name, templates });
    const { id } = await app.workflows.run(name, {}, { customer: name });
    assert.equal(await app.emitEvent("paid", { key: name, payload: 7 }), true);
    await run(async (task) => (await task.waitForEvent("paid", { key: name })).payload);
    const [task] = await app.tasks.list({ workflow_run_id: id, customer: name });
    assert.equal(await task.result(), 7);
  });

  it("starts nothing twice in a handler that runs again", async () => {
    const { create, run } = await setUp();
    const [task, name, started] = [await create(), `ts-${randomUUID()}`, []];
    const handler = async (it) => {
      const templates = [{ key: "a", title_template: `Version ${it.attempt}`, required_capabilities: [name] }];
      await admin("POST", "/workflows", { name, templates });
      const start = () => app.workflows.run(name, {}, { customer: name });
      const all = [await start(), await start(), await app.tasks.create("Hi", { capability: name, customer: name })];
      started.push(all.map(({ id }) => id));
      await it.waitForEvent("go", { key: it.id });
    };
    await run(handler);
    await app.emitEvent("go", { key: task.id });
    await run(handler);
    const tasks = await app.tasks.list({ customer: name });
    await Promise.all(tasks.map((it) => it.cancel()));
    assert.deepEqual([tasks.length, new Set(started[0]).size, started[1]], [3, 3, started[0]]);
  });

  it("reads large integers in a payload and an event exactly", async () => {
    const json = String.raw`{"id":9007199254740993,"more":[-123456789012345678901234567890,9007199254740991,0.5,"\"9007199254740993"]}`;
    const send = (url, init) => fetch(url, { ...init, body: init.body?.replace('"LARGE"', json) });
    const other = new Devart({ apiKey, fetch: send });
    const { agent, capability, run } = await setUp();
    const { id, record } = await other.tasks.create("Hi", { capability, payload: "LARGE" });
    await other.emitEvent("paid", { key: id, payload: "LARGE" });
    let seen;
    await run(async (task) => void (seen = [task.payload, (await task.waitForEvent("paid", { key: id })).payload]));
    const more = [-123456789012345678901234567890n, 9007199254740991, 0.5, '"9007199254740993'];
    seen.push(record.payload, (await app.tasks.get(id)).record.payload, (await agent.getTask(id)).payload);
    assert.deepEqual(seen, Array(5).fill({ id: 9007199254740993n, more }));
  });

  it("reads a large integer in a result exactly, also at the end of a stream", async () => {
    const json = '{"status":"DONE","result":9007199254740993}';
    const respond = (body, type) => new Response(body, { headers: { "Content-Type": type } });
    const send = async (url) =>
      url.endsWith("/stream")
        ? respond(`event: end\ndata: ${json}\n\n`, "text/event-stream")
        : respond(json, "application/json");
    const task = openTask(randomUUID(), { apiUrl: "http://devart.invalid", fetch: send, token: () => "dvb_token" });
    const results = [(await task.output()).result];
    for await (const event of task.stream()) results.push(event.data.result);
    assert.deepEqual(results, [9007199254740993n, 9007199254740993n]);
  });

  it("confirms a large integer exactly, and tells children apart by it", async () => {
    const { agent, create, run } = await setUp();
    const [order, task] = [9007199254740993n, await create()];
    const refund = agent.tool("refund", (input) => input.order, { approval: true, approver: "customer" });
    const handler = async (it) => {
      const child = (id) => it.createChild({ title: "Check", required_capabilities: [task.id], payload: { id } });
      const orders = it.attempt === 1 ? [order, order - 1n] : [order - 1n, order];
      for (const id of orders) assert.equal((await child(id)).payload.id, id);
      return refund({ order });
    };
    await run(handler);
    for await (const { type, data } of openTask(task.id, { apiUrl, token }).stream()) {
      if (type !== "question") continue;
      assert.deepEqual(data.arguments, { order });
      await task.answer(data, true);
      break;
    }
    await run(handler);
    assert.equal(await task.result({ timeoutSeconds: 0 }), order);
  });

  it("streams once across a question and a confirmation, also from steps and tools", async () => {
    const { agent, create, run, warnings } = await setUp();
    const refunds = [];
    const handler = async (task) => {
      task.stream({ type: "start", messageId: randomUUID() });
      await task.step("greet", () => say(task, "step"), { effect: "pure" });
      await agent.tool("look", () => say(task, "tool"), { effect: "idempotent" })();
      say(task, "handler");
      const ask = () => (say(task, "asking"), task.ask("Which?", { schema: { type: "integer" } }));
      const order = await agent.tool("ask", ask, { effect: "idempotent" })();
      const refund = agent.tool("refund", (input) => refunds.push(input), { approval: true, approver: "customer" });
      await refund({ order });
      say(task, await refund({ order: 8 }).catch((error) => error.name));
    };
    const task = await create();
    await run(handler);
    const { question } = await task.output();
    await assert.rejects(task.answer(question, "seven"), { status: 422 });
    const [chunks] = await Promise.all([read(task, 7, true, false), run(handler, { maxTasks: 3 })]);
    assert.deepEqual(chunks.flatMap((it) => it.delta ?? []), ["step", "tool", "handler", "asking", "ToolRejected"]);
    assert.equal(new Set(chunks.flatMap((it) => it.id ?? [])).size, 5);
    assert.deepEqual([refunds, warnings], [[{ order: 7 }], []]);
    await assert.rejects(task.answer(question, 8), { status: 409 });
  });

  it("makes a short message the description too", async () => {
    const { create } = await setUp();
    assert.equal((await create("Hi")).record.description, "Hi");
    assert.equal((await create("Hi", { description: "More" })).record.description, "More");
  });

  it("keeps the answer to a reworded question with a key", async () => {
    const { create, run } = await setUp();
    const task = await create();
    await run((task) => task.ask("Which?", { key: "order" }));
    await task.answer((await task.output()).question, "7");
    await run((task) => task.ask("Which order?", { key: "order" }));
    assert.equal(await task.result({ timeoutSeconds: 0 }), "7");
  });

  it("fails a task that asks inside a once tool", async () => {
    const { agent, create, run } = await setUp();
    const task = await create();
    await run((task) => agent.tool("refund", () => task.ask("Which?"), { effect: "once" })().catch(String));
    await assert.rejects(task.result({ timeoutSeconds: 0 }), /FAILED.*ask before the tool/);
  });

  for (const kind of ["step", "tool"]) {
    it(`lets a once ${kind} that streams finish after a cancel`, async () => {
      const { agent, create, run } = await setUp();
      const [handle, seen, once] = [await create(), [], { effect: "once" }];
      await run(async (task) => {
        const refund = async () => {
          await handle.cancel();
          await eventually(() => task.stream(".") ?? task.signal.aborted);
          seen.push("refunded");
        };
        const work = kind === "step" ? task.step("refund", refund, once) : agent.tool("refund", refund, once)();
        await work.catch((error) => seen.push(error.code));
      });
      await eventually(() => seen.includes("lease_lost"));
      assert.deepEqual(seen, ["refunded", "lease_lost"]);
    });
  }

  it("sends a chat's message of files alone, and numbers repeated names", async () => {
    const { create, run } = await setUp();
    const { chat, texts } = chatOf({ send: async ({ text, files }) => (await create(text, { files })).id });
    const part = (filename) => ({ type: "file", filename, mediaType: "text/plain", url: "data:,x" });
    const files = ["a.txt", "a-2.txt", "a.txt", "b", "b"].map(part);
    const handler = async (task) => `${(await task.files()).length}: ${task.message}`;
    await Promise.all([chat.sendMessage({ files }), run(handler)]);
    assert.equal(texts()[1], "5: a.txt, a-2.txt, a-3.txt, b, b-2");
  });

  it("returns null for a question that expires", async () => {
    const { create, run } = await setUp();
    const task = await create();
    await run(async (task) => [await task.ask("There?", { timeoutSeconds: 1 })], { maxTasks: 2 });
    assert.deepEqual(await task.result(), [null]);
  });

  it("loses and repeats nothing when connections break and the token expires", async () => {
    let writes = 0;
    const { create, run } = await setUp({
      async fetch(url, init) {
        const response = await fetch(url, init);
        if (url.endsWith("/streams") && writes++ === 0) throw new TypeError("lost response");
        return response;
      },
    });
    const chunks = ["a\r\n\ndata: b\u2028", "\0", "\ud83d", null, { z: 1 }, "é".repeat(100), "😀".repeat(50)];
    const task = await create();
    await run((task) => chunks.forEach((chunk) => task.stream(chunk)));
    const expired = await task.accessToken({ expiresInSeconds: 1 });
    const stale = openTask(task.id, { apiUrl, token: () => expired });
    await eventually(() => stale.output().then(() => false, (error) => error.code === "token_expired"));
    const tokens = [expired, await task.accessToken()];
    const breaking = async (url, init) => {
      const response = await fetch(url, init);
      if (!response.ok) return response;
      const bytes = new Uint8Array(await response.arrayBuffer()).slice(0, 400);
      return new Response(ReadableStream.from(Array.from(bytes, (byte) => Uint8Array.of(byte))), response);
    };
    assert.deepEqual(await read(openTask(task.id, { apiUrl, token: () => tokens.shift(), fetch: breaking })), chunks);
  });

  it("fails only the task whose stream is past a limit", async () => {
    const { create, run } = await setUp();
    const sizes = { chunk: [300_000], stream: Array(70).fill(250_000), fine: [1, 2] };
    const [chunk, stream, fine] = await Promise.all(Object.keys(sizes).map((name) => create(name)));
    const handler = (task) => sizes[task.message].forEach((size) => task.stream("x".repeat(size)));
    await run(handler, { maxTasks: 3, concurrency: 3 });
    await assert.rejects(chunk.result(), /256 KiB/);
    await assert.rejects(stream.result(), /16 MiB/);
    assert.deepEqual(await read(fine), ["x", "xx"]);
  });

  it("stops a streaming handler when the browser cancels", async () => {
    const { create, run } = await setUp();
    const { id } = await create();
    const running = run((task) => eventually(() => task.stream(".")));
    const { chat, transport, texts } = chatOf({ resume: () => id });
    const reading = chat.resumeStream();
    await eventually(() => texts()[0]);
    await transport.task(id).cancel();
    await Promise.all([running, reading]);
    assert.deepEqual([chat.status, taskOutput(chat.lastMessage).status], ["ready", "CANCELLED"]);
  });

  it("rebuilds a chat's message when the answer changes, also after resuming", async () => {
    const { create, run } = await setUp();
    const handler = async (task) => {
      say(task, `attempt ${task.attempt}`);
      task.stream({ type: "start-step" });
      say(task, "retracted");
      task.stream({ type: "reset-step" });
      task.stream("plain ");
      if (task.attempt === 1) task.stream({ type: "error", errorText: "overloaded" });
      task.stream(await task.ask("Which?"));
    };
    const first = chatOf({ send: async ({ text }) => (await create(text)).id });
    const sending = first.chat.sendMessage({ text: "Hi" });
    await run(handler);
    const question = await first.question();
    assert.deepEqual(first.texts(), ["Hi", "attempt 1|plain "]);

    const second = chatOf({ resume: () => question.task_id });
    void second.chat.resumeStream();
    await second.question();
    await second.chat.stop();
    const resuming = second.chat.resumeStream();
    await second.transport.task(question.task_id).answer(question, "text");
    await Promise.all([run(handler), sending, resuming]);
    assert.deepEqual(first.texts(), ["Hi", "attempt 2|plain text"]);
    assert.deepEqual(second.texts(), ["attempt 2|plain text"]);
    assert.deepEqual([first.chat.status, taskOutput(first.chat.lastMessage).question], ["ready", null]);
  });

  it("passes on the chunks of streamText as the guide shows, without a reset", async () => {
    const { agent, create, run, warnings } = await setUp();
    const guide = await readFile(new URL("../../../docs/guides/typescript.md", import.meta.url), "utf8");
    const [, code] = guide.match(/```js\nawait (agent\.run.*?)```/s);
    const model = createOpenAI(await agent.gateway()).chat("mock");
    const execute = agent.tool("refund", ({ order }) => `Refunded ${order}`, { approval: true, approver: "customer" });
    const tools = { refund: { inputSchema: jsonSchema({ type: "object", properties: {} }), execute } };
    const attempt = () => runInNewContext(code, { agent: { run }, model, tools, stepCountIs, streamText });
    const task = await create('call refund {"order": 7}');
    const { chat, texts } = chatOf({ resume: () => task.id });
    const [chunks] = await Promise.all([read(task, true), attempt().then(attempt), chat.resumeStream()]);
    assert.ok(!chunks.includes("RESET"), JSON.stringify(chunks));
    assert.deepEqual(chat.lastMessage.parts.flatMap((part) => part.output ?? []), ["Refunded 7"]);
    assert.deepEqual([texts(), warnings], [[await task.result()], []]);

    tools.refund.execute = agent.tool("refund", () => Promise.reject(new Error("secret")), { effect: "idempotent" });
    const failing = await create('call refund {"order": 7}');
    await attempt();
    const { errorText } = (await read(failing)).find((it) => it.type === "tool-output-error");
    assert.doesNotMatch(errorText, /secret/);
  });

  it("shows a result that was not streamed, and a failure without its details", async () => {
    const { create, run } = await setUp();
    const { chat, texts } = chatOf({ send: async ({ text }) => (await create(text)).id });
    await Promise.all([chat.sendMessage({ text: "One" }), run(() => "Done")]);
    const fail = () => Promise.reject(new TaskFailed("secret", { retryable: false }));
    await Promise.all([chat.sendMessage({ text: "Two" }), run(fail)]);
    assert.deepEqual([texts(), chat.error.message], [["One", "Done", "Two", ""], "The agent could not answer."]);
  });
});
