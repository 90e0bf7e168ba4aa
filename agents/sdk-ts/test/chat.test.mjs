// A conversation that only devart stores: serveChat, openChat and modelMessages.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { describe, it } from "node:test";
import { createOpenAI } from "@ai-sdk/openai";
import { AbstractChat, generateText, jsonSchema, stepCountIs, streamText } from "ai";
import { Devart, TaskFailed } from "devart";
import { modelMessages, openChat, taskOutput } from "devart/ai-sdk";
import { admin, eventually, register } from "./support.mjs";

const account = { name: `ts-${randomUUID()}`, role: "supervisor", scopes: ["tasks"] };
const apiKey = (await admin("POST", "/service-accounts", account)).api_key;
const app = new Devart({ apiKey });

/** An agent, and a backend for one conversation. */
async function setUp(t) {
  const agent = await register();
  const options = { capability: agent.capability, customer: randomUUID(), conversation: randomUUID() };
  const backend = { options, losesResponse: false };
  const server = createServer(async (request, response) => {
    const { method, headers } = request;
    const body = method === "GET" ? undefined : await buffer(request);
    const reply = await app.serveChat(new Request(url + request.url, { method, headers, body }), options);
    if (backend.losesResponse) return void response.writeHead(502).end();
    response.writeHead(reply.status, Object.fromEntries(reply.headers)).end(Buffer.from(await reply.arrayBuffer()));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${server.address().port}`;
  /** Loads the page: the class behind `useChat`, with its state in an array instead of React. */
  const load = async () => {
    const { messages, transport } = await openChat(url);
    const state = {
      status: "ready",
      messages,
      snapshot: (value) => structuredClone(value),
      pushMessage: (message) => state.messages.push(message),
      replaceMessage: (index, message) => (state.messages[index] = structuredClone(message)),
    };
    return Object.assign(new AbstractChat({ transport, state }), { task: (id) => transport.task(id) });
  };
  return { ...agent, backend, url, load };
}

const texts = (chat) => chat.messages.map(({ parts }) => parts.flatMap((it) => it.text ?? []).join("|"));
const visible = ({ parts }) => JSON.parse(JSON.stringify(parts.filter((it) => it.type !== "data-devart")));
const contents = (messages) => messages.flatMap((it) => it.content);

describe("chats", { concurrency: true, timeout: 120_000 }, () => {
  it("shows a turn again as it was, and gives its tool calls and files to the model", async (t) => {
    const { agent, run, load, warnings } = await setUp(t);
    const model = createOpenAI(await agent.gateway()).responses("mock");
    const execute = agent.tool("price", () => ({ usd: 49 }), { effect: "idempotent" });
    const tools = { price: { inputSchema: jsonSchema({ type: "object", properties: {} }), execute } };
    let messages;
    const handler = async (task) => {
      messages = await modelMessages(task);
      const reply = streamText({ model, tools, messages, stopWhen: stepCountIs(5) });
      for await (const chunk of reply.toUIMessageStream()) task.stream(chunk);
      return reply.text;
    };
    const chat = await load();
    const files = [
      { type: "file", filename: `${"領".repeat(88)}.png`, mediaType: "image/png", url: "data:;base64,iVBORw0KGgo=" },
      { type: "file", filename: "a.html", mediaType: "text/html", url: "data:,<b>" },
    ];
    const text = `call price {"item": "kettle"}\n${"é".repeat(35_000)}`;
    await Promise.all([chat.sendMessage({ text, files }), run(handler)]);
    const loaded = await load();
    assert.deepEqual(visible(loaded.lastMessage), visible(chat.lastMessage));
    assert.deepEqual(texts(loaded), [text, 'The tool returned: {"usd":49}']);
    const downloads = await Promise.all(loaded.messages[0].parts.slice(0, 2).map((it) => fetch(it.url)));
    assert.deepEqual(downloads.map((it) => it.headers.get("content-type")), ["image/png", "application/octet-stream"]);

    await Promise.all([loaded.sendMessage({ text: "mock:say=Fine" }), run(handler)]);
    assert.deepEqual(messages.map((it) => it.role), ["user", "assistant", "tool", "assistant", "user"]);
    const [html, image, , call, result, answer] = contents(messages);
    assert.deepEqual([html.text, image.mediaType, image.data.length], ["[File a.html]\n<b>", "image/png", 8]);
    assert.deepEqual([call.input, result.output.value], [{ item: "kettle" }, { usd: 49 }]);
    assert.deepEqual(answer, { type: "text", text: 'The tool returned: {"usd":49}' });
    assert.deepEqual([loaded.error, warnings], [undefined, []]);
  });

  it("keeps a large integer exact for the page, the handler and the model", async (t) => {
    const { agent, run, load, backend } = await setUp(t);
    const ids = { order: 9007199254740993n, parcel: -(10n ** 30n) - 1n, count: 2, share: 0.5 };
    const json = '{"order":9007199254740993,"parcel":-1000000000000000000000000000001,"count":2,"share":0.5}';
    const first = async (task) => {
      task.stream({ type: "tool-input-available", toolCallId: "a", toolName: "track", input: ids });
      await agent.tool("track", () => "Sent", { effect: "pure" })(ids);
      task.stream({ type: "tool-output-available", toolCallId: "a", output: ids });
      return ids;
    };
    const chat = await load();
    await Promise.all([chat.sendMessage({ text: "Where is it?" }), run(first)]);
    for (const { lastMessage } of [chat, await load()]) {
      const { input, output } = lastMessage.parts.find((it) => it.type === "tool-track");
      assert.deepEqual([input, output, taskOutput(lastMessage).result], [ids, ids, ids]);
    }

    const [next, requests] = [await app.tasks.create("mock:say=Fine", backend.options), []];
    await run(async (task) => {
      const [[turn], [{ chunks, tool_calls }]] = [await task.history(), await task.transcripts()];
      assert.deepEqual([turn.result, chunks[0].input, tool_calls.map((it) => it.call_id)], [ids, ids, ["a"]]);
      const send = (url, init) => (requests.push(JSON.parse(init.body)), fetch(url, init));
      const model = createOpenAI({ ...(await task.gateway()), fetch: send }).chat("mock");
      for (const tools of [{}, { track: { toModelOutput: ({ output }) => ({ type: "json", value: output }) } }]) {
        await generateText({ model, messages: await modelMessages(task, { tools }) });
      }
    });
    await next.result({ timeoutSeconds: 0 });
    const sent = requests.flatMap(({ messages }) => [messages[1].tool_calls[0].function.arguments, messages[2].content]);
    assert.deepEqual(sent, Array(4).fill(json));
  });

  it("hides a tool's exception from the customer, but not from the model or an operator", async (t) => {
    const { agent, run, load, url } = await setUp(t);
    const model = createOpenAI(await agent.gateway()).chat("mock");
    const inputSchema = jsonSchema({ type: "object", properties: {} });
    const fail = (message) => () => Promise.reject(new Error(message));
    const tools = {
      wrapped: { inputSchema, execute: agent.tool("wrapped", fail("secret one"), { effect: "pure" }) },
      bare: { inputSchema, execute: fail("secret \0\ud83d two") },
      check: { inputSchema, execute: () => ({ type: "error", errorText: "Out of stock" }) },
    };
    const handler = async (task) => {
      const reply = streamText({ model, tools, prompt: task.message, stopWhen: stepCountIs(5) });
      // The mock model repeats what the tools have returned.
      for await (const chunk of reply.toUIMessageStream()) if (!chunk.type.startsWith("text")) task.stream(chunk);
    };
    const chat = await load();
    await Promise.all([chat.sendMessage({ text: "call wrapped {}\ncall bare {}\ncall check {}" }), run(handler)]);
    for (const { lastMessage } of [chat, await load()]) {
      const shown = visible(lastMessage).map((it) => it.errorText ?? it.output.errorText);
      assert.deepEqual(shown, ["An error occurred.", "An error occurred.", "Out of stock"]);
    }
    assert.doesNotMatch(await (await fetch(url)).text(), /secret/);
    assert.match(JSON.stringify(await admin("GET", `/tool-calls?task_id=${chat.lastMessage.id}`)), /secret one/);

    let messages;
    await Promise.all([chat.sendMessage({ text: "Why?" }), run(async (task) => void (messages = await modelMessages(task)))]);
    assert.match(JSON.stringify(messages), /secret one.*secret .* two/);
  });

  it("ends the tool parts of a stopped turn, and tells the model what they did", async (t) => {
    const { agent, run, load } = await setUp(t);
    const chat = await load();
    const first = async (task) => {
      task.stream("One mom");
      for (const toolName of ["refund", "track"]) {
        task.stream({ type: "tool-input-available", toolCallId: toolName, toolName, input: {} });
      }
      task.stream({ type: "tool-input-start", toolCallId: "cut", toolName: "track" });
      await agent.tool("hidden", () => "Secret", { effect: "idempotent" })();
      await agent.tool("refund", () => "Refunded", { effect: "once" })();
      await agent.tool("track", () => chat.task(task.id).cancel(), { effect: "idempotent" })();
    };
    await Promise.all([chat.sendMessage({ text: "Refund it" }), run(first)]);
    const states = visible(chat.lastMessage).map((it) => it.state);
    assert.deepEqual(states, ["done", "output-available", "output-error", "output-error"]);
    assert.deepEqual(visible((await load()).lastMessage), visible(chat.lastMessage));
    assert.doesNotMatch(JSON.stringify(chat.messages), /Secret|hidden|Refunded/);

    let messages;
    await Promise.all([chat.sendMessage({ text: "Again" }), run(async (task) => void (messages = await modelMessages(task)))]);
    const unknown = "The turn ended before the call had a result. It may have taken effect.";
    assert.deepEqual(contents(messages).map((it) => it.text ?? it.output?.value ?? it.toolName), [
      ...["Refund it", "hidden", "Secret", "One mom", "refund", "Refunded", "track", unknown, "track", unknown],
      ...["[This turn was stopped before it finished.]", "Again"],
    ]);
  });

  it("keeps the input that a provider may have refused from later turns", async (t) => {
    const { run, backend } = await setUp(t);
    await app.tasks.create("x".repeat(2 ** 20), { ...backend.options, files: [new File(["broken"], "a.png")] });
    const next = await app.tasks.create("Hello?", backend.options);
    await run(() => Promise.reject(new TaskFailed("too long", { retryable: false })));
    await run(async (task) => contents(await modelMessages(task)).map((it) => it.text));
    assert.deepEqual(await next.result(), [
      "[The file a.png (image/png, 6 bytes) is attached, but not shown.]",
      `${"x".repeat(10_000)} [shortened]`,
      "[This turn failed.]",
      "Hello?",
    ]);
  });

  it("replaces turns when a message is edited or regenerated, also while they run", async (t) => {
    const { run, load } = await setUp(t);
    const echo = async (task) => contents(await modelMessages(task)).map((it) => it.text).join(" ");
    const files = [{ type: "file", filename: "a.txt", mediaType: "text/plain", url: "data:,x" }];
    await Promise.all([(await load()).sendMessage({ text: "a", files }), run(() => "old")]);
    const chat = await load();
    await Promise.all([chat.regenerate(), run(echo)]);
    assert.deepEqual(texts(chat), ["a", "[File a.txt]\nx a"]);

    const waiting = chat.sendMessage({ text: "b" });
    await run((task) => task.ask("Which?"));
    await eventually(() => taskOutput(chat.lastMessage)?.question);
    await Promise.all([chat.sendMessage({ text: "c", messageId: chat.messages[0].id }), waiting, run(echo)]);
    assert.deepEqual([texts(chat), texts(await load())], [["c", "c"], ["c", "c"]]);
  });

  it("refuses to replace a message from another tab that the page has not seen", async (t) => {
    const { run, load } = await setUp(t);
    const send = (chat, text) => Promise.all([chat.sendMessage({ text }), run(() => text.toUpperCase())]);
    const first = await load();
    await send(first, "a");
    const [stale, busy] = [await load(), await load()];
    await send(first, "b");
    await stale.regenerate();
    await send(busy, "c");
    await busy.sendMessage({ text: "x", messageId: busy.messages[0].id });
    for (const { error } of [stale, busy]) {
      assert.equal(error.message, "The conversation has a newer message. Load it again.");
    }
    const fresh = await load();
    assert.deepEqual(texts(fresh), [..."aAbBcC"]);
    await Promise.all([fresh.regenerate({ messageId: fresh.messages[1].id }), run(() => "new")]);
    assert.deepEqual(texts(await load()), ["a", "new"]);
  });

  it("goes on working when a handler never settles, and is named while it is full", async (t) => {
    const { run, backend, warnings, capability } = await setUp(t);
    const stuck = await app.tasks.create("stuck", backend.options);
    const handler = (task) => (task.id === stuck.id ? new Promise(() => {}) : "done");
    const running = run(handler, { maxTasks: 2, heartbeatSeconds: 1, abandonSeconds: 1 });
    const next = await app.tasks.create("next", { capability });
    await eventually(async () => (await admin("GET", `/tasks/${next.id}/why`)).why.includes(`full: ${capability} runs 1 of 1`));
    const child = await app.tasks.create("child", { capability: randomUUID(), parent_task_id: stuck.id });
    await stuck.cancel({ descendants: true });
    assert.deepEqual([await running, await next.result(), (await child.output()).status], [2, "done", "CANCELLED"]);
    assert.match(warnings.join(), /abandoned the handler/);
  });

  it("does not retry a turn whose customer declined to connect an account", async (t) => {
    const { run, backend } = await setUp(t);
    for (const cause of [
      Object.assign(new Error("cannot be listed"), { data: { code: "not_connected" } }),
      new Error("the request to connect an account at notes was declined."),
    ]) {
      const task = await app.tasks.create("a", backend.options);
      await run(() => Promise.reject(new Error("no tools", { cause })));
      assert.equal((await task.output()).status, "FAILED");
    }
  });

  it("follows all unfinished turns after a reload, also past a failed one", async (t) => {
    const { run, load, backend } = await setUp(t);
    for (const text of ["a", "b", "c"]) await app.tasks.create(text, backend.options);
    const chat = await load();
    const handler = (task) => {
      task.stream(task.message.toUpperCase());
      if (task.message === "a") throw new TaskFailed("no", { retryable: false });
    };
    await Promise.all([chat.resumeStream(), run(handler, { maxTasks: 3 })]);
    assert.deepEqual(texts(chat), [..."aAbBcC"]);
    assert.deepEqual(chat.messages.flatMap((it) => taskOutput(it)?.status ?? []), ["FAILED", "DONE", "DONE"]);
  });

  it("follows more queued messages than it opens streams", async (t) => {
    const { run, load } = await setUp(t);
    const [chat, sending] = [await load(), []];
    for (const text of "abcde") {
      sending.push(chat.sendMessage({ text }));
      await eventually(() => chat.messages.length === 2 * sending.length && taskOutput(chat.lastMessage));
    }
    await Promise.all([...sending, run((task) => task.message.toUpperCase(), { maxTasks: 5 })]);
    assert.deepEqual(texts(chat), [..."aAbBcCdDeE"]);
  });

  it("creates one turn for a message whose response was lost", async (t) => {
    const { run, load, backend } = await setUp(t);
    const chat = await load();
    backend.losesResponse = true;
    await chat.sendMessage({ text: "a" });
    assert.match(chat.error.message, /502/);
    backend.losesResponse = false;
    await Promise.all([chat.regenerate(), run(() => "A")]);
    assert.deepEqual(texts(await load()), ["a", "A"]);
  });

  it("gives nothing of another chat, and refuses bad requests", async (t) => {
    const [own, other] = [await setUp(t), await setUp(t)];
    const task = await app.tasks.create("a", { ...other.backend.options, files: [new File(["x"], "a.png")] });
    const [file] = await task.files();
    assert.equal((await task.readFile(file)).type, "image/png");
    const form = (message) => {
      const body = new FormData();
      body.set("message", JSON.stringify(message));
      return body;
    };
    for (const [status, method, query, body] of [
      [404, "POST", `task=${task.id}`],
      [404, "GET", `task=${task.id}&file=${file.id}`],
      [404, "POST", "task=.."],
      [422, "POST", "", form({ text: "b", replaces: task.id })],
      [422, "POST", "", form({})],
      [400, "POST", "", "text"],
      [405, "PUT", "", "text"],
    ]) {
      assert.equal((await fetch(`${own.url}?${query}`, { method, body })).status, status, `${method} ${query}`);
    }
    await assert.rejects(app.serveChat(new Request(own.url), { conversation: "c" }), /needs customer/);
    await task.cancel();
  });
});
