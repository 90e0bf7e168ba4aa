// The npm packages of OpenAI and Anthropic on every route: text and tool calls, streamed and not.
import assert from "node:assert/strict";
import Anthropic from "@anthropic-ai/sdk";
import OpenAI from "openai";

const access = { baseURL: process.env.BASE_URL, apiKey: process.env.TASK_TOKEN };
const [gpt, claude] = [new OpenAI(access), new Anthropic(access)];
const schema = { type: "object", properties: { city: { type: "string" } }, required: ["city"] };
const question = { role: "user", content: "Weather?" };
const [model, result] = ["smart", "mock:say=It is sunny"];

async function chat(streamed) {
  const tools = [{ type: "function", function: { name: "f", parameters: schema } }];
  const ask = async (...messages) => {
    const request = { model, messages, tools };
    const completion = await (streamed
      ? gpt.chat.completions.stream(request).finalChatCompletion()
      : gpt.chat.completions.create(request));
    return completion.choices[0].message;
  };
  const message = await ask(question);
  const [call] = message.tool_calls;
  assert.deepEqual(JSON.parse(call.function.arguments), { city: "mock" });
  const reply = await ask(question, message, { role: "tool", tool_call_id: call.id, content: result });
  assert.equal(reply.content, "It is sunny");
}

async function responses(streamed) {
  const tools = [{ type: "function", name: "f", parameters: schema }];
  const ask = (...input) => {
    const request = { model, input, tools };
    return streamed ? gpt.responses.stream(request).finalResponse() : gpt.responses.create(request);
  };
  const [call] = (await ask(question)).output;
  assert.deepEqual(JSON.parse(call.arguments), { city: "mock" });
  const output = { type: "function_call_output", call_id: call.call_id, output: "sunny" };
  const reply = await ask(question, call, output);
  assert.match(reply.output[0].content[0].text, /^This is a mock reply/);
}

async function messages(streamed) {
  const tools = [{ name: "f", input_schema: schema }];
  const ask = (...messages) => {
    const request = { model, messages, tools, max_tokens: 100 };
    return streamed ? claude.messages.stream(request).finalMessage() : claude.messages.create(request);
  };
  const [call] = (await ask(question)).content;
  assert.deepEqual(call.input, { city: "mock" });
  const reply = await ask(
    question,
    { role: "assistant", content: [call] },
    { role: "user", content: [{ type: "tool_result", tool_use_id: call.id, content: result }] },
  );
  assert.equal(reply.content[0].text, "It is sunny");
}

for (const streamed of [false, true]) {
  await chat(streamed);
  await responses(streamed);
  await messages(streamed);
}
const embedded = await gpt.embeddings.create({ model, input: "a" });
assert.deepEqual([...embedded.data[0].embedding], [0.5, 0.5, 0.5, 0.5]);
assert.ok((await claude.messages.countTokens({ model, messages: [] })).input_tokens > 0);
for (const client of [gpt, claude]) {
  const ids = (await client.models.list()).data.map((it) => it.id);
  assert.deepEqual(ids, ["broke", "smart"]);
}
const withoutTask = new Anthropic({ ...access, apiKey: process.env.AGENT_KEY });
await assert.rejects(withoutTask.messages.create({ model: "broke", max_tokens: 1, messages: [] }), {
  status: 402,
  message: /Over budget/,
});
