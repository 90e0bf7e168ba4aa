import { isObject, writeJson } from "@/api";
import { texts } from "@/texts/calls";

/** A piece of a message. `kind` is `text`, `thinking`, `tool_call`, `tool_result`, or the provider's own type. */
export interface Part {
  kind: string;
  /** Of a tool. */
  name?: string;
  text: string;
}

export interface Message {
  role: string;
  parts: Part[];
}

type Members = Record<string, unknown>;

const membersOf = (value: unknown): Members => (isObject(value) ? value : {});
const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : value == null ? [] : [value]);
const textOf = (value: unknown): string => (typeof value === "string" ? value : writeJson(value, 2));

/**
 * A request's messages, in any route's format: those that an earlier call already sent, and the new ones. A
 * separate system prompt belongs with the first messages.
 */
export function requestMessages(request: unknown, known: number): { earlier: Message[]; fresh: Message[] } {
  const { messages, input, system, instructions } = membersOf(request);
  const all = listOf(messages ?? input).map(messageOf);
  const prompt = system ?? instructions;
  const head = prompt ? [{ role: "system", parts: listOf(prompt).map(partOf) }] : [];
  if (known === 0) return { earlier: [], fresh: [...head, ...all] };
  return { earlier: [...head, ...all.slice(0, known)], fresh: all.slice(known) };
}

/** The model's reply, in any route's format. Empty for an error body. */
export function responseMessages(response: unknown): Message[] {
  const { choices, output, content, data } = membersOf(response);
  if (choices) return listOf(choices).map((choice) => messageOf(membersOf(choice).message));
  if (data) return [{ role: "assistant", parts: [{ kind: "text", text: texts.embeddings(listOf(data).length) }] }];
  return output ? listOf(output).map(messageOf) : content ? [messageOf(response)] : [];
}

function messageOf(value: unknown): Message {
  if (!isObject(value)) return { role: "user", parts: [{ kind: "text", text: textOf(value) }] };
  const { role, content, refusal, tool_calls } = value;
  if (typeof role !== "string") {
    // An item of the Responses API that is not a message.
    const part = partOf(value);
    return { role: part.kind === "tool_result" ? "tool" : "assistant", parts: [part] };
  }
  const parts = [...listOf(content ?? refusal), ...listOf(tool_calls)].map(partOf);
  return { role, parts: role === "tool" ? parts.map((it) => ({ ...it, kind: "tool_result" })) : parts };
}

function partOf(value: unknown): Part {
  if (!isObject(value)) return { kind: "text", text: textOf(value) };
  const joined = (parts: unknown) => listOf(parts).map((it) => partOf(it).text).join("\n");
  const call = (name: unknown, given: unknown) => ({ kind: "tool_call", name: String(name), text: textOf(given) });
  switch (value.type) {
    case "function":
      return call(membersOf(value.function).name, membersOf(value.function).arguments);
    case "function_call":
    case "tool_use":
      return call(value.name, value.arguments ?? value.input);
    case "function_call_output":
    case "tool_result":
      return { kind: "tool_result", text: joined(value.output ?? value.content) };
    case "thinking":
    case "reasoning":
      return { kind: "thinking", text: joined(value.thinking ?? value.summary) };
    default: {
      // Images and files are only named; the raw request has them.
      const text = value.text ?? value.refusal;
      return typeof text === "string" ? { kind: "text", text } : { kind: String(value.type), text: "" };
    }
  }
}
