// The test agent in the Vercel AI SDK.
import { createMCPClient } from "@ai-sdk/mcp";
import { createOpenAI } from "@ai-sdk/openai";
import { generateText, stepCountIs, streamText, tool } from "ai";
import { Agent } from "devart";
import { z } from "zod";

const agent = new Agent();
const model = createOpenAI(await agent.gateway()).chat("counted");
const inputSchema = z.object({ case: z.string(), label: z.string() });

async function backEnd(input) {
  const request = { method: "POST", body: JSON.stringify(input) };
  const result = await (await fetch(`${process.env.WORLD_URL}/tool`, request)).json();
  if (input.label !== "broken") return result;
  throw new RangeError(`no such order (request ${result.request_id})`);
}

const options = { look_up: {}, send_email: { effect: "once" }, refund: { approval: true } };
const [wrapped, unwrapped, servers] = [{}, {}, {}];
for (const name of Object.keys(options)) {
  wrapped[name] = tool({ inputSchema, execute: agent.tool(name, backEnd, options[name]) });
  unwrapped[name] = tool({ inputSchema, execute: backEnd });
}
for (const name of ["time", "mail"]) {
  const transport = { type: "http", ...(await agent.mcpServer(name)) };
  servers[name] = await createMCPClient({ transport });
}

await agent.run(
  async ({ payload }) => {
    const remote = await servers[payload.server]?.tools();
    const tools = { ...(payload.unwrapped ? unwrapped : wrapped), ...remote };
    const request = { model, tools, prompt: payload.prompt, stopWhen: stepCountIs(10) };
    return payload.stream ? streamText(request).text : (await generateText(request)).text;
  },
  { concurrency: 8 },
);
