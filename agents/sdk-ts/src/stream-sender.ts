import { ApiError } from "./errors.js";
import { backoff, sleep } from "./runtime.js";
import type { Api } from "./schema.js";
import type { TaskStream } from "./task-stream.js";
import type { Transport } from "./transport.js";

const INTERVAL_SECONDS = 0.05;
const MAX_WRITES = 1000;
// With one more chunk and the leases, a request stays under the 1 MiB that many proxies allow.
const BATCH_BYTES = 512 * 1024;

/** Sends the chunks of all of a worker's tasks, one request at a time. */
export class StreamSender {
  readonly #waiting = new Set<TaskStream>();
  #isSending = false;

  constructor(private readonly api: Transport) {}

  add(stream: TaskStream): void {
    this.#waiting.add(stream);
    if (this.#isSending) return;
    this.#isSending = true;
    queueMicrotask(() => void this.#run());
  }

  async #run(): Promise<void> {
    while (this.#waiting.size > 0) await Promise.all([this.#sendBatch(), sleep(INTERVAL_SECONDS)]);
    this.#isSending = false;
  }

  async #sendBatch(): Promise<void> {
    const batch = this.#takeBatch();
    if (batch.length === 0) return;
    try {
      const body = { writes: batch.map((it) => it.write) };
      const { results } = await this.api.request<Api["StreamResults"]>("POST", "/api/streams", body);
      for (const [index, { stream, count }] of batch.entries()) {
        const { code = "no_result", detail } = results[index] ?? {};
        if (code === "ok") stream.stored(count);
        else stream.refused(code, detail ?? code);
      }
    } catch (error) {
      // Chunks outlast an outage, but not an error that every retry would repeat.
      if (error instanceof ApiError && error.transient && error.status !== 500) {
        await sleep(backoff(3));
      } else {
        for (const { stream } of batch) stream.refused("rejected", String(error));
      }
    }
    // A stream with more to send goes behind the others.
    for (const { stream } of batch) if (!stream.isEmpty) this.#waiting.add(stream);
  }

  #takeBatch(): { stream: TaskStream; write: object; count: number }[] {
    const batch = [];
    let room = BATCH_BYTES;
    for (const stream of this.#waiting) {
      if (room <= 0 || batch.length === MAX_WRITES) break;
      this.#waiting.delete(stream);
      if (stream.isEmpty) continue;
      const { bytes, ...next } = stream.next(room);
      batch.push({ stream, ...next });
      room -= bytes;
    }
    return batch;
  }
}
