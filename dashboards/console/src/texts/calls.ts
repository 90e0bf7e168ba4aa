import { formatCount } from "@/lib/format";

export const texts = {
  title: "Calls",
  none: "No model calls yet",
  noneBody:
    "Every call that an agent makes through the gateway is listed here with its tokens and cost. The demo makes some:",
  toModels: "Connect a client",

  time: "Time",
  model: "Model",
  task: "Task",
  agent: "Agent",
  attempt: "Attempt",
  outcome: "Outcome",
  outcomes: {
    running: "Running",
    succeeded: "Succeeded",
    provider_error: "Provider error",
    interrupted: "Stream interrupted",
    disconnected: "Client disconnected",
    lost: "Lost",
    refused: "Over budget",
  } as Record<string, string>,
  input: "Input tokens",
  output: "Output tokens",
  duration: "Duration",
  firstByte: "Time to first byte",
  cost: "Cost",
  usage: "Tokens",
  units: {
    input_token: "input",
    cached_input_token: "cached input",
    cache_write_token: "cache write",
    cache_write_1h_token: "cache write (1 h)",
    output_token: "output",
  } as Record<string, string>,
  reasoning: (tokens: number) => `(${formatCount(tokens)} of the output for reasoning)`,

  callTo: (model: string) => `Call to ${model}`,
  replayOf: (model: string) => `Replay of ${model}`,
  fallbackFor: (model: string) => `fallback for ${model}`,
  streamed: "Streamed",
  replayed: "Replayed",
  replayedTitle: "Replayed from an earlier attempt at no cost",
  original: "View the original call",
  estimatedTitle: "The cost is an estimate, because the provider's usage report did not arrive",
  partlyPricedTitle: "Part of this call's usage has no price and was not charged",
  cutTitle: (cap: number | null | undefined) =>
    `The reply was cut off at ${formatCount(cap)} tokens, because the gateway lowered the output limit`,

  newMessages: "New messages",
  messages: "Messages",
  earlier: (count: number) => (count === 1 ? "Show 1 earlier message" : `Show ${count} earlier messages`),
  reply: "Reply",
  roles: {
    system: "System",
    developer: "Developer",
    user: "User",
    assistant: "Assistant",
    tool: "Tool",
  } as Record<string, string>,
  parts: {
    tool_call: "Tool call",
    tool_result: "Tool result",
    thinking: "Reasoning",
  } as Record<string, string>,
  embeddings: (count: number) => (count === 1 ? "1 embedding" : `${formatCount(count)} embeddings`),
  showAll: "Show full text",
  raw: "Raw request and response",
  noBodies:
    "The request and response are not stored. They have expired, the call was rejected, or the record_model_bodies setting is off.",
  stillRunning: "The request and response appear when the call ends.",
};
