// What `modelMessages` makes of large results, images, reasoning and long conversations.
import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { describe, it } from "node:test";
import { createDeepSeek } from "@ai-sdk/deepseek";
import { createOpenAI } from "@ai-sdk/openai";
import { jsonSchema, stepCountIs, streamText } from "ai";
import { Devart, TaskFailed } from "devart";
import { modelMessages, uiMessages } from "devart/ai-sdk";
import { admin, register } from "./support.mjs";

const account = { name: `ts-${randomUUID()}`, role: "supervisor", scopes: ["tasks"] };
const app = new Devart({ apiKey: (await admin("POST", "/service-accounts", account)).api_key });

const TURNS = Number(process.env.DEVART_TEST_TURNS ?? 60);
const inputSchema = jsonSchema({ type: "object", properties: {} });
const png = (bytes) => Buffer.concat([Buffer.from("89504e470d0a1a0a0000", "hex"), randomBytes(bytes)]);
const rows = (count) => Array.from({ length: count }, (_, id) => ({ id, text: "é word ".repeat(11) }));
const outputs = (messages) => messages.filter((it) => it.role === "tool").map((it) => it.content[0].output);

async function setUp() {
  const { agent, run, capability } = await register();
  const options = { capability, conversation: randomUUID(), max_retries: 0 };
  return {
    agent,
    /** Runs one turn, and returns the handler's value. */
    async turn(text, handler, files) {
      const task = await app.tasks.create(text, { ...options, files });
      let value;
      await run(async (it) => void (value = await handler(it)));
      await task.result();
      return value;
    },
    page: async () => uiMessages(await app.tasks.transcripts({ conversation: options.conversation }), () => ""),
  };
}

async function addModel(fields) {
  const model = { name: `ts-${randomUUID()}`, provider: "mock", input_price: 1, output_price: 4, ...fields };
  return admin("POST", "/models", model);
}

/** Streams the model's answer, and returns the body of the turn's first request. */
async function answer(task, { model, tools, history, sendReasoning = true }) {
  let failure;
  const reply = streamText({
    model,
    tools,
    messages: await modelMessages(task, { tools, ...history }),
    stopWhen: stepCountIs(5),
    maxOutputTokens: 8,
    include: { requestBody: true },
    onError: ({ error }) => void (failure ??= error),
  });
  for await (const chunk of reply.toUIMessageStream({ sendReasoning })) task.stream(chunk);
  if (failure) throw failure;
  return (await reply.steps)[0].request.body;
}

function screenshotTool(agent, bytes) {
  const content = [{ type: "text", text: "The page" }, { type: "image", data: png(bytes).toString("base64"), mimeType: "image/png" }];
  const part = ({ text, data }) => (text ? { type: "text", text } : { type: "file", mediaType: "image/png", data: { type: "data", data } });
  return {
    inputSchema,
    execute: agent.tool("screenshot", () => ({ content }), { effect: "idempotent" }),
    toModelOutput: ({ output }) => ({ type: "content", value: output.content.map(part) }),
  };
}

describe("the history", { concurrency: true, timeout: 280_000 }, () => {
  it("shortens large results for the page and for later turns", async () => {
    const { agent, turn, page } = await setUp();
    const model = createOpenAI(await agent.gateway()).responses("mock");
    const execute = agent.tool("search", () => ({ rows: rows(6000), total: 6000 }), { effect: "idempotent" });
    const tools = { search: { inputSchema, execute }, screenshot: screenshotTool(agent, 300_000) };
    await turn("call screenshot {}\ncall search {}", (task) => answer(task, { model, tools }));
    const [image, found] = (await page())[1].parts.filter((it) => it.toolCallId);
    assert.equal(image.output.content[1].data, " [shortened from 400016 bytes]");
    assert.deepEqual([found.output.rows, found.output.total], [rows(512), 6000]);
    assert.deepEqual(found.resultProviderMetadata.devart, { shortened: true });

    const counting = { ...tools, search: { toModelOutput: ({ output }) => ({ type: "json", value: output.rows.length }) } };
    const [whole, plain, converted] = await turn("Thanks", async (task) => [
      await task.transcripts(),
      outputs(await modelMessages(task)),
      outputs(await modelMessages(task, { tools: counting })),
    ]);
    const { result } = whole[0].tool_calls[1];
    assert.equal(JSON.parse(result).rows.length, 6000);
    assert.equal(plain[0].value.content[1].data, "[An image or file is not shown.]");
    assert.ok(plain[1].value.startsWith(result.slice(0, 10_000)) && Buffer.byteLength(plain[1].value) <= 16_384);
    assert.ok(plain[1].value.endsWith(` [shortened from ${Buffer.byteLength(result)} bytes]`));
    assert.deepEqual(converted.map((it) => it.value), ["The page\n[An image or file is not shown.]", 6000]);
  });

  it("is also shortened for a turn that has read its transcripts", async () => {
    const { agent, turn } = await setUp();
    await turn("Look", () => agent.tool("look", () => "x".repeat(50_000), { effect: "idempotent" })().then(() => "Seen"));
    const messages = await turn("Thanks", async (task) => {
      await task.transcripts();
      return modelMessages(task);
    });
    assert.match(outputs(messages)[0].value, /^x+ \[shortened from 50000 bytes\]$/);
  });

  for (const sendReasoning of [true, false]) {
    it(`returns DeepSeek's reasoning, which the customer ${sendReasoning ? "sees" : "does not see"}`, async () => {
      const { agent, turn } = await setUp();
      const { name } = await addModel({ name: `deepseek-v4-${randomUUID()}` });
      const model = createDeepSeek(await agent.gateway())(name);
      const tools = { price: { inputSchema, execute: agent.tool("price", () => 49, { effect: "idempotent" }) } };
      await turn("call price {}", (task) => answer(task, { model, tools, sendReasoning }));
      const { messages } = await turn("Thanks", (task) => answer(task, { model, tools }));
      const thoughts = messages.flatMap((it) => it.reasoning_content ?? []);
      assert.deepEqual(thoughts, ["The mock is thinking.", "The mock is thinking."]);
    });
  }

  for (const hasText of [false, true]) {
    it(`is accepted by DeepSeek after a first turn that failed ${hasText ? "in" : "before"} its response`, async () => {
      const { agent, turn } = await setUp();
      const { name } = await addModel({ name: `deepseek-v4-${randomUUID()}` });
      const model = createDeepSeek(await agent.gateway())(name);
      const fail = (task) => {
        for (const type of hasText ? ["reasoning-delta", "text-delta"] : []) task.stream({ type, id: type, delta: "Hm" });
        throw new TaskFailed("out of tea", { retryable: false });
      };
      await assert.rejects(turn("Hi", fail), /out of tea/);
      const reasons = (task) => modelMessages(task).then((all) => all.filter((it) => it.role === "assistant").map((it) => it.content[0].type));
      const tools = { price: { inputSchema } };
      const first = await turn("Hello?", (task) => answer(task, { model, tools }).then(() => reasons(task)));
      assert.deepEqual(first, hasText ? ["reasoning"] : []);
      assert.deepEqual(await turn("Thanks", reasons), [...first, "reasoning"]);
    });
  }

  it("leaves out reasoning that is signed or stored by the provider", async () => {
    const { agent, turn } = await setUp();
    const model = createOpenAI(await agent.gateway()).responses("mock");
    await turn("mock:think", (task) => answer(task, { model }));
    const [[{ chunks }], messages] = await turn("Thanks", async (task) => [await task.transcripts(), await modelMessages(task)]);
    assert.ok(chunks.some((it) => it.type === "reasoning-delta"));
    assert.deepEqual(messages[1].content.map((it) => it.type), ["text"]);
  });

  it(`keeps ${TURNS} turns with large results and images within one budget, and their prefix`, async () => {
    const { agent, turn } = await setUp();
    const { name } = await addModel({ budget_usd: TURNS / 10 });
    const model = createOpenAI(await agent.gateway()).responses(name);
    const tools = {
      refund: { inputSchema, execute: agent.tool("refund", () => "Refunded", { effect: "once" }) },
      search: { inputSchema, execute: agent.tool("search", () => rows(3000), { effect: "idempotent" }) },
      screenshot: screenshotTool(agent, 200_000),
    };
    const history = { maxBytes: 100_000, maxMediaBytes: 40_000 };
    const texts = { 1: 'call search {"for":"kettles"}', 6: "call screenshot {}" };
    let [previous, continued, largest] = [undefined, 0, 0];
    for (let number = 0; number < TURNS; number++) {
      const text = number === 0 ? 'call refund {"order":"A-1"}' : (texts[number % 10] ?? `Message ${number}`);
      const files = number % 5 === 3 ? [new File([png(6000)], "photo.png")] : [];
      const body = await turn(text, (task) => answer(task, { model, tools, history }), files);
      const prompt = JSON.stringify(body.input).slice(0, -1);
      if (prompt.startsWith(previous)) continued++;
      [previous, largest] = [prompt, Math.max(largest, prompt.length)];
    }
    assert.ok(continued >= 0.85 * TURNS, `${continued} prompts begin with the one before`);
    assert.ok(largest < history.maxBytes + (history.maxMediaBytes * 4) / 3, `${largest} characters`);
    assert.match(previous, /Earlier turns are not shown.*The call refund \{\\"order\\":\\"A-1\\"\} succeeded/);
    assert.match(previous, new RegExp(`input_image.*Message ${TURNS - 2}`));
  });
});
