// The prompt of a turn that began with the SDK of 0.7. Any change would keep its calls from being replayed.
import {
  convertToModelMessages,
  type DynamicToolUIPart,
  getToolName,
  isToolUIPart,
  type ModelMessage,
  type ToolSet,
  type ToolUIPart,
  type UIMessage,
} from "ai";
import type { TaskFile } from "./files.js";
import { storable } from "./json.js";
import { OUTCOMES } from "./message-chunks.js";
import type { Api } from "./schema.js";
import type { Task } from "./task.js";
import type { Transcript } from "./transcripts.js";
import { answerOf } from "./ui-messages.js";
import { MAX_FILE_BYTES, userMessage } from "./user-message.js";

type Call = { toolName: string; input: unknown } &
  ({ state: "output-available"; output: unknown } | { state: "output-error"; errorText: string });

const MAX_FAILED_CHARACTERS = 10_000;

export async function wholeHistory(task: Task, files: TaskFile[], limit?: number, tools?: ToolSet): Promise<ModelMessage[]> {
  const turns = await task.transcripts({ limit });
  const room = { ...MAX_FILE_BYTES };
  // Newest first, so that the oldest files are left out.
  const messages = [await userMessage(task, task.message, files, room)];
  for (const turn of turns.toReversed()) {
    const answer = await convertToModelMessages([await stepsOf(turn)], { tools });
    // The provider may have refused a failed turn's input, and would refuse it again.
    const question = await (turn.output.status === "FAILED"
      ? userMessage(task, shortened(turn.message), turn.files, { media: 0, text: 0 })
      : userMessage(task, turn.message, turn.files, room));
    messages.unshift(question, ...answer);
  }
  return messages;
}

function shortened(text: string): string {
  return text.length > MAX_FAILED_CHARACTERS ? `${storable(text.slice(0, MAX_FAILED_CHARACTERS))} [shortened]` : text;
}

/**
 * Returns a turn's text and tool calls, one step for each call. Reasoning and provider metadata are
 * dropped: they refer to items that the provider has not stored, or has deleted since.
 */
async function stepsOf(turn: Transcript): Promise<UIMessage> {
  const parts: UIMessage["parts"] = [];
  const say = (text: string) => text.trim() && parts.push({ type: "text", text: storable(text) });
  const call = (it: Call) => {
    const toolCallId = `call_${turn.task_id.slice(-12)}_${parts.length}`;
    const toolName = it.toolName.replace(/[^\w-]/g, "_").slice(0, 64);
    parts.push({ ...it, type: "dynamic-tool", toolCallId, toolName }, { type: "step-start" });
  };
  const shown = (await answerOf(turn)).parts;
  const streamed = new Set(shown.filter(isToolUIPart).map((it) => it.toolCallId));
  const records = turn.tool_calls ?? [];
  for (const record of records) if (!streamed.has(record.call_id ?? "")) call(recorded(record));
  for (const part of shown) {
    if (part.type === "text") say(part.text);
    if (!isToolUIPart(part) || part.providerExecuted) continue;
    call(streamedCall(part, records.find((it) => it.call_id === part.toolCallId)));
  }
  const { result } = turn.output;
  if (!shown.some((it) => it.type === "text") && result !== null && result !== undefined) {
    say(typeof result === "string" ? result : JSON.stringify(result));
  }
  say(turn.note ?? "");
  return { id: turn.task_id, role: "assistant", parts };
}

function streamedCall(part: ToolUIPart | DynamicToolUIPart, record?: Api["TranscriptCall"]): Call {
  const call = { toolName: getToolName(part), input: part.input ?? {} };
  if (part.state === "output-available" && !part.preliminary && (part.output !== null || !record)) {
    return { ...call, state: part.state, output: part.output };
  }
  if (record) return recorded(record);
  // Providers refuse a call whose arguments are not an object.
  if (typeof call.input !== "object") call.input = {};
  return { ...call, state: "output-error", errorText: part.errorText ?? OUTCOMES.unknown };
}

function recorded({ tool, arguments: text, outcome, result, error }: Api["TranscriptCall"]): Call {
  const call = { toolName: tool, input: JSON.parse(text) as unknown };
  if (outcome === "succeeded") return { ...call, state: "output-available", output: JSON.parse(result ?? "null") };
  const errorText = [OUTCOMES[outcome as keyof typeof OUTCOMES], error].filter(Boolean).join(" ");
  return { ...call, state: "output-error", errorText };
}
