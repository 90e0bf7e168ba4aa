import { listFiles, readFile, type TaskFile } from "./files.js";
import type { Api } from "./schema.js";
import { serverEvents } from "./server-events.js";
import type { Transport } from "./transport.js";

/** A question to the customer. One of kind `approval` takes `true` or `false`, and `connection` only `false`. */
export type Question = Api["Question"];

/** A task's status, open question, result and output files. */
export type TaskOutput = Api["TaskOutput"];

/** After `reset`, discard all chunks so far. A `status` event closes the open question. */
export type StreamEvent =
  | { type: "chunk"; data: unknown }
  | { type: "reset"; data: object }
  | { type: "status"; data: Pick<TaskOutput, "status" | "waits_for" | "recovering"> }
  | { type: "question"; data: Question }
  | { type: "end"; data: TaskOutput };

/** The operations on a task that both an application's key and a browser's token allow. */
export class RemoteTask {
  protected readonly path: string;

  constructor(
    protected readonly api: Transport,
    readonly id: string,
  ) {
    this.path = taskPath(id);
  }

  output(): Promise<TaskOutput> {
    return this.api.request("GET", `${this.path}/output`, undefined, { exactIntegers: true });
  }

  /** Yields the answer from its start, and ends with the task. Leaving early cancels nothing. */
  async *stream({ signal }: { signal?: AbortSignal } = {}): AsyncGenerator<StreamEvent, void> {
    for await (const event of serverEvents(this.api, `${this.path}/stream`, signal)) {
      yield event as StreamEvent;
      if (event.type === "end") return;
    }
  }

  /** Answers a question, given as itself or by its id. An invalid answer leaves it open. */
  async answer(question: Question | string, answer: unknown): Promise<void> {
    const id = encodeURIComponent(typeof question === "string" ? question : question.id);
    await this.api.request("POST", `${this.path}/questions/${id}/answer`, { answer });
  }

  /** With a browser's token, this cancels the task's unfinished descendants too. */
  async cancel(): Promise<void> {
    await this.api.request("POST", `${this.path}/cancel`, {});
  }

  /** Lists the task's files. A browser's token sees only output files. */
  files(): Promise<TaskFile[]> {
    return listFiles(this.api, this.id);
  }

  /** Downloads an output file by name, or a file from `files`. */
  readFile(file: string | TaskFile): Promise<File> {
    return readFile(this.api, this.id, "output", file);
  }
}

/** An application passes on ids from browsers, and one such as `..` would name another route. */
export function taskPath(id: unknown): string {
  if (typeof id === "string" && /^[\da-f-]{36}$/i.test(id)) return `/api/tasks/${id}`;
  throw new TypeError(`a task's id must be a UUID, not ${JSON.stringify(id)}`);
}
