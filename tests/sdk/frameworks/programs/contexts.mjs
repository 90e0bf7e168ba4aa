// In three frameworks, `identify` sets the customer and `refund` reads it after an approval.
import { createOpenAI } from "@ai-sdk/openai";
import { AIMessage, ToolMessage } from "@langchain/core/messages";
import { tool as langChainTool } from "@langchain/core/tools";
import { Annotation, Command, MessagesAnnotation, START, StateGraph } from "@langchain/langgraph";
import { ToolNode } from "@langchain/langgraph/prebuilt";
import * as agents from "@openai/agents";
import { generateText, stepCountIs, streamText, tool } from "ai";
import { Agent } from "devart";
import OpenAI from "openai";
import { z } from "zod";

const agent = new Agent();
const gateway = await agent.gateway();
const schema = z.object({ text: z.string() });
const prompt = 'call identify {"text": "It is Ada"}\ncall refund {"text": "It was broken"}';
const instructions = () => `mock:reword The time is ${Date.now()}.`;
let lookups = 0;
const lookUp = () => `customer ${++lookups}`;
const functions = {
  identify: agent.tool("identify", (_, { context }) => Boolean((context.customer = lookUp())), { effect: "idempotent" }),
  refund: agent.tool("refund", (_, { context }) => `refund to ${context.customer}`, {
    approval: true,
  }),
};

async function vercel(generate) {
  const context = {};
  const tools = Object.entries(functions).map(([name, execute]) => [
    name,
    tool({ inputSchema: schema, execute }),
  ]);
  const result = await generate({
    model: createOpenAI(gateway).chat("mock"),
    instructions: instructions(),
    prompt,
    tools: Object.fromEntries(tools),
    toolsContext: { identify: context, refund: context },
    stopWhen: stepCountIs(5),
  });
  return result.text;
}

async function openaiAgents() {
  const tools = Object.entries(functions).map(([name, execute]) =>
    agents.tool({ effect: "idempotent", name, description: name, parameters: schema, execute }),
  );
  const model = new agents.OpenAIChatCompletionsModel(new OpenAI(gateway), "mock");
  const support = new agents.Agent({ name: "support", instructions, model, tools });
  return (await agents.run(support, prompt, { context: {} })).finalOutput;
}

async function langGraph() {
  const update = (_, { toolCall }) => {
    const messages = [new ToolMessage({ content: "Found", tool_call_id: toolCall.id })];
    return new Command({ update: { customer: lookUp(), messages } });
  };
  const identify = agent.tool("identify", update, { effect: "idempotent", classes: [Command, ToolMessage] });
  const graph = new StateGraph(
    Annotation.Root({ ...MessagesAnnotation.spec, customer: Annotation() }),
  )
    .addNode("tools", new ToolNode([langChainTool(identify, { name: "identify", schema })]))
    .addEdge(START, "tools");
  const call = new AIMessage({
    content: "",
    tool_calls: [{ id: "1", name: "identify", args: { text: "Ada" } }],
  });
  const context = await graph.compile().invoke({ messages: [call] });
  return functions.refund({}, { context });
}

const handlers = {
  generateText: () => vercel(generateText),
  streamText: () => vercel(streamText),
  openaiAgents,
  langGraph,
};
agents.setTracingDisabled(true);
await agent.run((task) => handlers[task.title]());
