import { encode } from "./json.js";
import type { Lease } from "./lease.js";
import type { Api } from "./schema.js";
import type { Transport } from "./transport.js";

const MAX_ITEMS = 100;
const MAX_RESULT_CHARACTERS = 64_000;
// UTF-8 needs up to three bytes for each, and a request may have 1 MiB.
const MAX_BATCH_CHARACTERS = 300_000;
// The previous request may be waiting for a lock, which must not hold up other tasks.
const MAX_WAIT_MS = 50;

interface Completion {
  lease: Lease;
  result: unknown;
  resolve: (sent?: Promise<void>) => void;
}

interface Batch {
  completions: Completion[];
  characters: number;
}

/**
 * Sends the completions that are ready at the same time in one request. Those that arrive during a
 * request form the next one. Whatever a batch does not complete is sent alone, with the usual
 * retries and errors. That is safe because completing a task twice is accepted.
 */
export class Completions {
  #open: Batch | undefined;
  #previous: Promise<void> = Promise.resolve();

  constructor(private readonly api: Transport) {}

  async complete(lease: Lease, value: unknown): Promise<void> {
    const json = encode({ result: value });
    if (json.length > MAX_RESULT_CHARACTERS) return sendAlone(lease, value);
    // A copy, since the application may change its object before the batch is sent.
    const { result } = JSON.parse(json) as { result?: unknown };
    // Parsing rounds a `bigint`, and a long number that was written with `JSON.rawJSON`.
    if (JSON.stringify({ result }) !== json) return sendAlone(lease, value);
    const batch = this.#batchFor(json.length);
    batch.characters += json.length;
    return new Promise((resolve) => batch.completions.push({ lease, result, resolve }));
  }

  #batchFor(characters: number): Batch {
    const open = this.#open;
    const hasRoom = open && open.completions.length < MAX_ITEMS;
    if (hasRoom && open.characters + characters <= MAX_BATCH_CHARACTERS) return open;
    const batch: Batch = { completions: [], characters: 0 };
    this.#open = batch;
    this.#previous = waitBriefly(this.#previous).then(() => this.#send(batch));
    return batch;
  }

  async #send(batch: Batch): Promise<void> {
    if (this.#open === batch) this.#open = undefined;
    const completed = await this.#sendTogether(batch.completions.filter((it) => !it.lease.signal.aborted));
    for (const completion of batch.completions) {
      const { lease, result, resolve } = completion;
      const sent = completed.has(completion) ? undefined : sendAlone(lease, result);
      resolve(sent);
      if (batch.completions.length === 1) await sent?.catch(() => undefined);
    }
  }

  /** Returns those that were completed. */
  async #sendTogether(completions: Completion[]): Promise<Set<Completion>> {
    if (completions.length < 2) return new Set();
    const body: Api["TaskCompletions"] = {
      items: completions.map(({ lease: { task }, result }) => {
        return { task_id: task.task_id, lease_token: task.lease_token, result };
      }),
    };
    try {
      type Outcomes = Api["CompletionOutcomes"];
      const path = "/api/tasks/complete";
      const { items } = await this.api.request<Outcomes>("POST", path, body, { retrySeconds: 0 });
      return new Set(completions.filter((_, position) => items[position]?.status === "DONE"));
    } catch {
      return new Set();
    }
  }
}

async function sendAlone(lease: Lease, result: unknown): Promise<void> {
  if (!lease.signal.aborted) await lease.send("status", { status: "DONE", result });
}

function waitBriefly(request: Promise<void>): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, MAX_WAIT_MS);
    void request.then(() => {
      clearTimeout(timer);
      resolve();
    });
  });
}
