// Turns a task's conversation into the messages of `streamText`.
import type { AssistantContent, JSONValue, ModelMessage, Tool, ToolResultPart, ToolSet } from "ai";
import { decodeExactly, encode, hasLargeInteger, rawNumber } from "./json.js";
import { OUTCOMES } from "./message-chunks.js";
import type { Api } from "./schema.js";
import { cutText } from "./short-chunks.js";
import { leaseOf, type Task } from "./task.js";
import { userMessage } from "./user-message.js";

export interface ModelMessagesOptions {
  /**
   * How many earlier turns to include, if they fit. The default is up to 50, dropped in blocks so
   * that the provider can cache the prompt.
   */
  limit?: number;
  /** The size limit of the earlier turns' text, from 10,000 to 16 MiB. The default is 256 KiB. */
  maxBytes?: number;
  /** The size limit of the prompt's images and PDFs; the task's own come first. The default is 16 MiB. */
  maxMediaBytes?: number;
  /** Whether every step of the assistant has reasoning. By default, if the model has sent it as plain text. */
  reasoning?: boolean;
  /** Needed only for tools with `toModelOutput`. */
  tools?: ToolSet;
}

type Output = ToolResultPart["output"];

const ALL_TURNS = 2 ** 31 - 1;
const NO_REASONING = "[Not recorded.]";
const NO_MEDIA = "[An image or file is not shown.]";

/**
 * Returns the earlier turns with their text, tool calls, results and files, followed by the task's
 * own message. Stopped and failed turns are included, and replaced ones are not. Large results are
 * shortened, and old turns are dropped.
 */
export async function modelMessages(task: Task, options: ModelMessagesOptions = {}): Promise<ModelMessage[]> {
  const { limit, tools = {} } = options;
  if (limit !== undefined && !(limit >= 0)) throw new RangeError(`limit must be 0 or more, not ${limit}`);
  const request: Omit<Api["ModelHistoryRequest"], "lease_token"> = {
    max_turns: limit && Math.min(Math.floor(limit), ALL_TURNS),
    max_bytes: options.maxBytes,
    max_media_bytes: options.maxMediaBytes,
    whole_results: Object.keys(tools).filter((name) => tools[name]?.toModelOutput),
  };
  const reading = leaseOf(task).send<Api["ModelHistory"]>("model-history", request);
  const [history, files] = await Promise.all([reading, task.files()]);
  const messages = history.note ? [await userMessage(task, history.note, [])] : [];
  const hasReasoning = options.reasoning ?? history.turns.some(hasPlainReasoning);
  for (const turn of history.turns) {
    messages.push(await userMessage(task, turn.message, turn.files));
    if (turn.parts.some((it) => it.type !== "reasoning")) messages.push(...(await stepsOf(turn, tools, hasReasoning)));
    // As the assistant's, the note might need reasoning, and no response may show that yet.
    else if (turn.note) messages.push(await userMessage(task, turn.note, []));
  }
  return [...messages, await userMessage(task, task.message, files)];
}

function hasPlainReasoning({ has_plain_reasoning, parts, note }: Api["ShortTurn"]): boolean {
  const has = (type: string) => parts.some((it) => it.type === type);
  // A turn that was stopped while it reasoned has no signature yet, so reasoning alone proves nothing.
  // One that was stopped in its text has a note, and no whole response in the record.
  return has_plain_reasoning || (has("reasoning") && (has("call") || (has("text") && Boolean(note))));
}

/** Returns a turn's answer, with one step for each call. */
async function stepsOf(turn: Api["ShortTurn"], tools: ToolSet, hasReasoning: boolean): Promise<ModelMessage[]> {
  const messages: ModelMessage[] = [];
  let content: Exclude<AssistantContent, string> = [];
  let thoughts = "";
  const endStep = () => {
    if (hasReasoning) content.unshift({ type: "reasoning", text: thoughts || NO_REASONING });
    messages.push({ role: "assistant", content });
    [content, thoughts] = [[], ""];
  };
  for (const [index, part] of turn.parts.entries()) {
    const text = part.text ?? "";
    if (part.type === "reasoning") thoughts += text;
    if (part.type === "text" && text.trim()) content.push({ type: "text", text });
    if (part.type !== "call") continue;
    const name = part.tool ?? "";
    const toolCallId = `call_${turn.task_id.slice(-12)}_${index}`;
    const call = { toolCallId, toolName: name.replace(/[^\w-]/g, "_").slice(0, 64) };
    const input = part.arguments ?? "{}";
    // Providers write it with `JSON.stringify`, which refuses a `bigint`.
    content.push({ type: "tool-call", ...call, input: decodeExactly(input, rawNumber) });
    endStep();
    const output = await outputOf(turn, part, { toolCallId, input: decodeExactly(input) }, tools[name]);
    messages.push({ role: "tool", content: [{ type: "tool-result", ...call, output }] });
  }
  if (turn.note) content.push({ type: "text", text: turn.note });
  if (content.length > 0) endStep();
  return messages;
}

async function outputOf(
  turn: Api["ShortTurn"],
  { outcome, error, result, number }: Api["TurnPart"],
  call: { toolCallId: string; input: unknown },
  tool?: Tool,
): Promise<Output> {
  if (outcome !== "succeeded") {
    return { type: "error-text", value: [OUTCOMES[outcome as keyof typeof OUTCOMES], error].filter(Boolean).join(" ") };
  }
  const text = (number && turn.whole_results?.[number]) || (result ?? "null");
  const output = decodeExactly(text) as JSONValue;
  if (!tool?.toModelOutput) {
    if (typeof output === "string") return { type: "text", value: output };
    // The AI SDK refuses a `bigint` in a JSON result.
    return hasLargeInteger(text) ? { type: "text", value: text } : { type: "json", value: output };
  }
  try {
    return limited(await tool.toModelOutput({ ...call, output }), turn.max_result_bytes);
  } catch {
    // It may have got a note in place of an image. An error would fail every later turn too.
    return { type: "text", value: "[The call succeeded. Its result is not shown.]" };
  }
}

function asText(value: unknown): string {
  return typeof value === "string" ? value : encode(value);
}

/** Applies the history's rules to the result of `toModelOutput`. */
function limited(output: Output, maxBytes: number): Output {
  if (output.type === "execution-denied") return output;
  const whole =
    output.type === "content"
      ? output.value.map((it) => ("text" in it ? it.text : NO_MEDIA)).join("\n")
      : asText(output.value);
  const value = cutText(whole, maxBytes);
  if (value === whole && output.type !== "content" && !hasLargeInteger(whole)) return output;
  return { type: output.type.startsWith("error") ? "error-text" : "text", value };
}
