import { ApiError, StepRefused } from "./errors.js";
import { decodeExactly, encode } from "./json.js";
import type { Lease } from "./lease.js";
import { shortChunk } from "./short-chunks.js";
import { StableIds } from "./stable-ids.js";
import type { StreamSender } from "./stream-sender.js";

const MAX_CHUNK_BYTES = 256 * 1024;
const encoder = new TextEncoder();

/** The output of one attempt, until the API has it. */
export class TaskStream {
  #unsent: { item: object; bytes: number }[] = [];
  #sent = 0;
  #flushes: { count: number; resolve: () => void }[] = [];
  #isClosed = false;
  #ids: StableIds | undefined;

  constructor(
    private readonly lease: Lease,
    private readonly sender: StreamSender,
  ) {
    lease.signal.addEventListener("abort", () => this.#close());
  }

  get isEmpty(): boolean {
    return this.#unsent.length === 0;
  }

  write(value: unknown): void {
    // An error would leave irreversible work half done. A closed stream drops the chunk instead.
    if (!this.lease.parallel.hasOnceWork()) this.lease.throwIfEnded();
    if (value === undefined || value instanceof ReadableStream || ArrayBuffer.isView(value)) {
      throw new TypeError("a chunk must be text or JSON, not undefined, bytes or a stream");
    }
    let text = encode(value);
    if (encoder.encode(text).length > MAX_CHUNK_BYTES) text = encode(shortChunk(decodeExactly(text)));
    if (encoder.encode(text).length > MAX_CHUNK_BYTES) {
      throw new StepRefused("a chunk is over 256 KiB: split it, or use writeFile");
    }
    this.#ids ??= new StableIds(this.lease.task.task_id);
    this.#add({ chunk: this.#ids.replace(decodeExactly(text), this.lease.parallel.enclosing()) });
  }

  /** Repeats the chunks of a step or tool call that an earlier attempt finished. */
  replay(key: string): void {
    this.#add({ replay: key });
  }

  /** Resolves when the chunks so far are stored or refused. A refusal ends the attempt. */
  async flush(): Promise<void> {
    if (this.isEmpty) return;
    const count = this.#sent + this.#unsent.length;
    await new Promise<void>((resolve) => this.#flushes.push({ count, resolve }));
  }

  /** Returns the next write, which has at least one item, and its size. */
  next(maxBytes: number): { write: object; count: number; bytes: number } {
    const items = [];
    let bytes = 0;
    for (const entry of this.#unsent) {
      items.push(entry.item);
      bytes += entry.bytes;
      if (bytes >= maxBytes) break;
    }
    const { task_id, lease_token } = this.lease.task;
    return { write: { task_id, lease_token, offset: this.#sent, items }, count: items.length, bytes };
  }

  stored(count: number): void {
    this.#unsent.splice(0, count);
    this.#sent += count;
    while (this.#flushes[0] && this.#flushes[0].count <= this.#sent) this.#flushes.shift()?.resolve();
  }

  refused(code: string, detail: string): void {
    if (code === "lease_lost") this.lease.end(new ApiError(code, 409, detail));
    else this.lease.interruption ??= new StepRefused(`the stream was refused: ${detail}`);
    this.#close();
  }

  #add(content: object): void {
    if (this.#isClosed) return;
    const within = this.lease.parallel.enclosing().map((it) => it.key);
    const item = within.length > 0 ? { ...content, within } : content;
    this.#unsent.push({ item, bytes: encoder.encode(encode(item)).length });
    this.sender.add(this);
  }

  #close(): void {
    this.#isClosed = true;
    this.#unsent = [];
    for (const { resolve } of this.#flushes.splice(0)) resolve();
  }
}
