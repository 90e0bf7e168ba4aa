import type { Schemas } from "@/api";
import { isObject, isSameJson, readJson, writeJson } from "@/lib/json";
import { resultText } from "@/lib/tool-text";
import { type Message, type Part, requestMessages, responseMessages } from "@/ui/messages";

type ToolCall = Schemas["ToolCall"];

/** A part of a message. A tool call has its result as the model got it, and devart's record of it. */
export interface Line extends Part {
  role: string;
  result?: string;
  record?: ToolCall;
}

/** What one model call added to the conversation. */
export interface Turn {
  sent: Line[];
  reply: Line[];
  /** An earlier call sent the same messages. */
  isRepeat: boolean;
}

/** The lines that have followed a sequence of lines. */
type Branches = Map<string, Branches>;

/** Calls, oldest first, with each response once. A fork keeps its replays, whose originals are in another task. */
export function withoutReplays<T extends { id: string; replay_of: string | null }>(newestFirst: readonly T[]): T[] {
  const seen = new Set<string>();
  return [...newestFirst].reverse().filter(({ id, replay_of }) => !seen.has(replay_of ?? id) && seen.add(replay_of ?? id));
}

/** Tool calls without replays, and without requests for approval that a later row has the outcome of. */
export function distinctTools(newestFirst: readonly ToolCall[]): ToolCall[] {
  const all = withoutReplays(newestFirst);
  const latest = new Map(all.map((call) => [call.approval_id, call]));
  return all.filter((call) => call.outcome !== "waiting" || latest.get(call.approval_id) === call);
}

/**
 * Reduces requests, which each repeat the history, to what is new in them. It compares content, since clients
 * reformat, trim and interleave their histories. What precedes a conversation turn's own `message` belongs to
 * earlier turns.
 */
export function turnsOf(calls: readonly { request?: unknown; response?: unknown }[], message?: string): Turn[] {
  const root: Branches = new Map();
  const requests = new Set<Branches>();
  const shown = new Set<string>();
  const unanswered = new Map<string | undefined, Line>();
  return calls.map(({ request, response }, index) => {
    const lines = linesOf(requestMessages(request, 0).fresh);
    const reply = linesOf(responseMessages(response));
    const lastReply = lines.findLastIndex(({ role }) => role === "assistant");
    const start = message ? startOfTurn(lines, message) : 0;
    // The provider keeps the history, so the request has only new messages.
    const threadId = isObject(request) && isObject(request.thread) ? request.thread.previous_message_id : undefined;
    const isStored = isObject(request) && !!(request.previous_response_id ?? request.conversation ?? threadId);
    let place = isStored ? follow(root, String(index)) : root;
    const keys: string[] = [];
    const sent = lines.filter((line, at) => {
      const key = keyOf(line);
      keys.push(key);
      const isKnown = place.has(key) || (shown.has(key) && (at <= lastReply || isInstruction(line) || !!line.id));
      place = follow(place, key);
      const asked = line.kind === "tool_result" && (!isKnown || at > lastReply) && unanswered.get(line.id);
      if (asked) {
        asked.result = line.text;
        unanswered.delete(line.id);
      }
      return !isKnown && !asked && (at >= start || isInstruction(line));
    });
    const isRepeat = lines.length > 0 && requests.has(place);
    requests.add(place);
    for (const line of reply) if (line.kind === "tool_call" && line.id) unanswered.set(line.id, line);
    for (const key of [...keys, ...reply.map(keyOf)]) shown.add(key);
    return { sent, reply, isRepeat };
  });
}

/** Where the customer's message begins, with its attachments. Zero if the agent sent it in other words. */
function startOfTurn(lines: readonly Line[], message: string): number {
  const isUsers = ({ role, kind }: Line) => role === "user" && kind !== "tool_result";
  const found = lines.findLastIndex((line) => isUsers(line) && line.text.includes(message.slice(0, 200)));
  return lines.findLastIndex((line, at) => at < found && !(isUsers(line) && line.kind !== "text")) + 1;
}

/** Gives each record to the latest earlier request for its tool and arguments. Returns the other records. */
export function attachRecords(turns: readonly (Turn & { at: number })[], records: readonly ToolCall[]): ToolCall[] {
  return records.filter((record) => {
    const used = fieldsOf(record.arguments ?? "");
    // Clients prefix a tool's name with that of its server, and add its default arguments.
    const fits = (line: Line) =>
      line.kind === "tool_call" &&
      !line.record &&
      !!line.name?.endsWith(record.tool) &&
      Object.entries(fieldsOf(line.text)).every(([name, value]) => isSameJson(value, used[name]));
    const line = turns.findLast(({ at, reply }) => at <= Date.parse(record.created_at) && reply.some(fits))?.reply.find(fits);
    if (!line) return true;
    line.record = record;
    if (record.result !== null && !record.truncated) line.result ??= resultText(record.result, record.server !== null);
    return false;
  });
}

export const isInstruction = ({ role }: Line) => role === "system" || role === "developer";

function linesOf(messages: readonly Message[]): Line[] {
  const lines = messages.flatMap(({ role, parts }) => parts.map((part) => ({ ...part, role })));
  return lines.filter(({ kind, text }) => text.trim() !== "" || (kind !== "text" && kind !== "thinking"));
}

function keyOf({ role, kind, id, name, text, source }: Line): string {
  const content = kind === "tool_call" ? fieldsOf(text) : sorted(source ?? text.trim());
  return [role, kind, id, name, writeJson(content)].join("\n");
}

/** A tool call's arguments in one spelling, for comparisons. */
function fieldsOf(text: string): Record<string, unknown> {
  try {
    const fields = sorted(readJson(text || "{}"));
    return isObject(fields) ? fields : { text };
  } catch {
    return { text };
  }
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  return isObject(value) ? Object.fromEntries(Object.keys(value).sort().map((name) => [name, sorted(value[name])])) : value;
}

function follow(place: Branches, key: string): Branches {
  const next = place.get(key) ?? new Map<string, Branches>();
  place.set(key, next);
  return next;
}
