import { storable } from "./json.js";
import type { Lease } from "./lease.js";
import type { Logger } from "./runtime.js";
import type { Api } from "./schema.js";

/** Appends lines to the task's log. They are sent in the background and never fail the task. */
export type TaskLog = Record<"debug" | "info" | "warn" | "error", (message: string) => void>;

type Line = Api["NewLogLine"];

const MAX_BUFFERED_LINES = 20_000;
const MAX_BATCH_LINES = 1000;
// JSON needs up to six bytes for a character, and a request may have 1 MiB.
const MAX_BATCH_CHARACTERS = 150_000;
const MAX_MESSAGE_CHARACTERS = 20_000;

/** Sends lines in order, one request at a time. Lines written meanwhile form the next batch. */
export class LogBuffer {
  readonly writer: TaskLog = {
    debug: (message) => this.#add("debug", message),
    info: (message) => this.#add("info", message),
    warn: (message) => this.#add("warning", message),
    error: (message) => this.#add("error", message),
  };
  #lines: Line[] = [];
  #dropped = 0;
  #isTruncated = false;
  #sending: Promise<void> = Promise.resolve();

  constructor(
    private readonly lease: Lease,
    private readonly logger: Logger,
  ) {}

  /** Resolves when the lines written so far are sent or dropped. */
  flush(): Promise<void> {
    return this.#sending;
  }

  #add(level: Line["level"], message: unknown): void {
    if (this.#isTruncated || this.lease.signal.aborted) return;
    if (this.#lines.length >= MAX_BUFFERED_LINES) {
      this.#dropped++;
      return;
    }
    const text = storable(String(message).slice(0, MAX_MESSAGE_CHARACTERS));
    if (this.#lines.push({ level, message: text }) === 1) {
      this.#sending = this.#sending.then(() => this.#sendBuffered());
    }
  }

  async #sendBuffered(): Promise<void> {
    const lines = this.#lines.splice(0);
    if (this.#dropped > 0) {
      lines.push({ level: "warning", message: `${this.#dropped} lines were dropped.` });
      this.#dropped = 0;
    }
    try {
      while (lines.length > 0 && !this.#isTruncated) {
        const options = { idempotencyKey: crypto.randomUUID(), retrySeconds: 5 };
        const body = { lines: takeBatch(lines) };
        const response = await this.lease.send<Api["AppendedLogLines"]>("logs", body, options);
        this.#isTruncated = response.truncated;
      }
    } catch (error) {
      if (this.lease.signal.aborted) return;
      this.logger.warn(`dropped log lines of task ${this.lease.task.task_id}: ${String(error)}`);
    }
  }
}

function takeBatch(lines: Line[]): Line[] {
  let characters = 0;
  const end = lines.findIndex(({ message }, index) => {
    characters += message.length;
    return index === MAX_BATCH_LINES || characters > MAX_BATCH_CHARACTERS;
  });
  return lines.splice(0, end === -1 ? lines.length : end);
}
