// The test agent in the Vercel AI SDK.
import { createMCPClient } from "@ai-sdk/mcp";
import { createOpenAI } from "@ai-sdk/openai";
import { generateText, stepCountIs, streamText, tool } from "ai";
import { Agent } from "devart";
import { z } from "zod";

const agent = new Agent();
const model = createOpenAI(await agent.gateway()).chat("counted");
const inputSchema = z.object({ case: z.string(), label: z.string().optional(), text: z.string() });

async function backEnd(input) {
  const request = { method: "POST", body: JSON.stringify(input) };
  const result = await (await fetch(`${process.env.WORLD_URL}/tool`, request)).json();
  if (result.is_down) throw new Error("the back end is down");
  if (input.label !== "broken") return result;
  throw new RangeError(`no such order (request ${result.request_id})`);
}

const options = {
  look_up: { effect: "idempotent" },
  send_email: { effect: "once" },
  refund: { approval: true },
};
const [wrapped, unwrapped, servers] = [{}, {}, {}];
for (const name of Object.keys(options)) {
  wrapped[name] = tool({ inputSchema, execute: agent.tool(name, backEnd, options[name]) });
  unwrapped[name] = tool({ inputSchema, execute: backEnd });
}
for (const name of ["time", "mail"]) {
  const transport = { type: "http", ...(await agent.mcpServer(name)) };
  servers[name] = await createMCPClient({ transport });
}

const stopWhen = stepCountIs(10);
const delegate = async ({ case: prompt }) =>
  (await generateText({ model, tools: wrapped, prompt, stopWhen })).text;
wrapped.delegate = tool({ inputSchema, execute: agent.tool("delegate", delegate, { effect: "idempotent" }) });

await agent.run(
  async (task) => {
    const { payload } = task;
    const tools = { ...(payload.unwrapped ? unwrapped : wrapped) };
    for (const name of payload.servers ?? []) Object.assign(tools, await servers[name].tools());
    const awaitReply = async (input) =>
      (await task.waitForEvent("reply", { key: input.case })).payload;
    tools.await_reply = tool({ inputSchema, execute: agent.tool("await_reply", awaitReply, { effect: "idempotent" }) });
    const parts = { release: process.env.RELEASE, time: Date.now() };
    const system = `Help the customer. ${parts[payload.system] ?? ""}`;
    const prompt = `${payload.prompt} ${payload.dated ? Date.now() : ""}`;
    const request = { model, tools, system, prompt, stopWhen };
    const beside = payload.beside && wrapped.look_up.execute({ case: payload.prompt, label: payload.beside, text: "" });
    const text = await (payload.stream ? streamText(request) : await generateText(request)).text;
    await beside;
    // The framework lets no tool's exception reach the handler.
    if (payload.fails && task.attempt === 1) throw new Error("the back end is down");
    return text;
  },
  { concurrency: 8 },
);
