// A shop's support agent: the AI SDK's tool loop, with devart's conversation as its prompt.
import { setTimeout } from "node:timers/promises";
import { createMCPClient } from "@ai-sdk/mcp";
import { createOpenAI } from "@ai-sdk/openai";
import { stepCountIs, streamText, tool, type ToolSet, wrapLanguageModel } from "ai";
import { Agent, type Task } from "devart";
import { modelMessages } from "devart/ai-sdk";
import { z } from "zod";
import { mockScript } from "./mock-script.js";

const MODEL = process.env.DEVART_MODEL || "mock";
const COURIER_SECONDS = Number(process.env.COURIER_SECONDS ?? 5);
const TOOL_SERVER = process.env.TOOL_SERVER;
const PROMPT = "You are a shop's support agent. Be brief. Use ask_customer for anything that is missing.";

const agent = new Agent();
const model = wrapLanguageModel({
  model: createOpenAI(await agent.gateway()).responses(MODEL),
  middleware: MODEL === "mock" ? mockScript : [],
});

function toolsFor(task: Task) {
  const ask = async ({ question }: { question: string }) =>
    (await task.ask(question, { timeoutSeconds: 3600 })) ?? "The customer did not answer.";
  const track = async ({ order }: { order: string }) => {
    await setTimeout(COURIER_SECONDS * 1000, undefined, { signal: task.signal });
    return `Order ${order} arrives tomorrow.`;
  };
  // A real shop checks here that the order belongs to `await task.customer()` and can be refunded.
  const refund = async ({ order, reason }: { order: string; reason: string }) => {
    console.log(`Refunded order ${order}`);
    await task.writeFile("refund.txt", `Refund of order ${order}\nReason: ${reason}\n`);
    return { order, amount: "€49" };
  };
  return {
    ask_customer: tool({
      description: "Ask the customer a question, and wait for the answer.",
      inputSchema: z.object({ question: z.string() }),
      execute: agent.tool("ask_customer", ask, { effect: "idempotent" }),
    }),
    track_parcel: tool({
      description: "Ask the courier where an order is. This takes a while.",
      inputSchema: z.object({ order: z.string() }),
      execute: agent.tool("track_parcel", track, { effect: "pure" }),
    }),
    refund: tool({
      description: "Refund an order. The customer is asked to confirm.",
      inputSchema: z.object({ order: z.string(), reason: z.string() }),
      execute: agent.tool("refund", refund, {
        approval: true,
        approver: "customer",
        question: ({ order }) => `Do you want a refund for order ${order}?`,
      }),
    }),
  };
}

/** Listing a server's tools suspends the task until the customer has connected an account or declined. */
async function answer(task: Task): Promise<string> {
  if (!TOOL_SERVER) return respond(task, {});
  const server = await createMCPClient({ transport: { type: "http", ...(await agent.mcpServer(TOOL_SERVER)) } });
  try {
    const tools = await server.tools().catch((error: Error & { data?: { code?: string } }) => {
      if (error.data?.code === "not_connected") return {};
      throw error;
    });
    return await respond(task, tools);
  } finally {
    await server.close();
  }
}

async function respond(task: Task, serverTools: ToolSet): Promise<string> {
  let failure: unknown;
  const reply = streamText({
    model,
    instructions: PROMPT,
    messages: await modelMessages(task),
    tools: { ...serverTools, ...toolsFor(task) },
    stopWhen: stepCountIs(10),
    maxOutputTokens: 4000, // The gateway reserves money for this many.
    abortSignal: task.signal,
    onError: ({ error }) => void (failure ??= error),
  });
  for await (const chunk of reply.toUIMessageStream()) task.stream(chunk);
  if (failure) throw failure;
  return reply.text;
}

await agent.run(answer, { concurrency: 8 });
