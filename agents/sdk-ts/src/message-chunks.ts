// Turns a task's stream into the chunks of one message of the AI SDK.
import type { UIMessageChunk } from "ai";
import type { StreamEvent, TaskOutput } from "./remote-task.js";

export const TASK_PART = "data-devart";
const PLAIN_TEXT = "devart";

/** The error of a tool call that has no result. */
export const OUTCOMES = {
  failed: "The call failed.",
  not_run: "The call did not run.",
  unknown: "The turn ended before the call had a result. It may have taken effect.",
};

export class MessageChunks {
  #output: TaskOutput;
  /** The chunks that would end the open text and reasoning parts. */
  readonly #open = new Map<string, UIMessageChunk>();
  /** The ids of the tool calls that have no result yet. */
  readonly #calls = new Set<string>();
  /** The agent's chunks so far, and how many of them precede its current step. */
  #written: unknown[] = [];
  #stepStart = 0;
  #error: string | undefined;

  constructor(task_id: string) {
    this.#output = { task_id, status: "TODO", waits_for: null, question: null, result: null, files: [] };
  }

  *of({ type, data }: StreamEvent): Generator<UIMessageChunk> {
    if (type === "chunk") yield* this.#chunk(data);
    if (type === "status") yield this.#update({ recovering: undefined, ...data, question: null });
    if (type === "question") yield this.#update({ question: data });
    if (type === "end") yield* this.#end(data);
    if (type === "reset") yield* this.#rebuild([]);
  }

  /** `reset-step` retracts only the last step, so `useChat` gets the whole message as one step. */
  *#rebuild(kept: unknown[]): Generator<UIMessageChunk> {
    this.#open.clear();
    this.#calls.clear();
    [this.#written, this.#stepStart, this.#error] = [[], 0, undefined];
    yield { type: "reset-step" };
    yield this.#update({});
    for (const data of kept) yield* this.#chunk(data);
  }

  *#chunk(data: unknown): Generator<UIMessageChunk> {
    this.#written.push(data);
    if (typeof data === "string") {
      yield* this.#inPart({ type: "text-delta", id: PLAIN_TEXT, delta: data });
      return;
    }
    yield* this.#inPart({ type: "text-end", id: PLAIN_TEXT });
    const hasType = data instanceof Object && "type" in data && typeof data.type === "string";
    const chunk = (hasType ? data : { type: "data-chunk", data }) as UIMessageChunk;
    switch (chunk.type) {
      case "start":
        yield { ...chunk, messageId: this.#output.task_id };
        break;
      case "error":
        // It would end the message, although the task may be retried.
        this.#error = chunk.errorText;
        break;
      case "start-step":
        this.#stepStart = this.#written.length;
        break;
      case "reset-step":
        yield* this.#rebuild(this.#written.slice(0, this.#stepStart));
        break;
      case "finish-step":
        break;
      default:
        this.#trackCall(chunk);
        yield* this.#inPart(chunk);
    }
  }

  #trackCall(chunk: UIMessageChunk): void {
    if (!("toolCallId" in chunk)) return;
    if (/^tool-input-(start|available)$/.test(chunk.type)) this.#calls.add(chunk.toolCallId);
    const isResult = /^tool-(output-|input-error)/.test(chunk.type) && !("preliminary" in chunk && chunk.preliminary);
    if (isResult) this.#calls.delete(chunk.toolCallId);
  }

  /** Starts a text or reasoning part where needed. `useChat` throws for one that is not open. */
  *#inPart(chunk: UIMessageChunk): Generator<UIMessageChunk> {
    const [, kind, phase] = /^(text|reasoning)-(start|delta|end)$/.exec(chunk.type) ?? [];
    if (kind) {
      const { id } = chunk as { id: string };
      const key = `${kind} ${id}`;
      if (phase === "delta" && !this.#open.has(key)) {
        yield { type: `${kind}-start`, id } as UIMessageChunk;
      }
      if (phase !== "end") this.#open.set(key, { type: `${kind}-end`, id } as UIMessageChunk);
      else if (!this.#open.delete(key)) return;
    }
    yield chunk;
  }

  *#end(output: TaskOutput): Generator<UIMessageChunk> {
    // The handler did not stream, or its chunks have expired.
    if (this.#written.length === 0 && typeof output.result === "string") yield* this.#chunk(output.result);
    yield* this.#open.values();
    for (const toolCallId of output.status === "DONE" ? [] : this.#calls) {
      const outcome = (output.tool_outcomes?.[toolCallId] ?? "unknown") as keyof typeof OUTCOMES | "succeeded";
      // The handler decides which results the customer sees, so the record's is not shown.
      yield outcome === "succeeded"
        ? { type: "tool-output-available", toolCallId, output: null }
        : { type: "tool-output-error", toolCallId, errorText: OUTCOMES[outcome] };
    }
    yield this.#update(output);
    const errorText = output.status === "FAILED" ? "The agent could not answer." : this.#error;
    const isError = errorText !== undefined && output.status !== "CANCELLED";
    yield isError ? { type: "error", errorText } : { type: "finish" };
  }

  #update(change: Partial<TaskOutput>): UIMessageChunk {
    this.#output = { ...this.#output, ...change };
    return { type: TASK_PART, id: this.#output.task_id, data: this.#output };
  }
}
