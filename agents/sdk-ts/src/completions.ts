import { Batches } from "./batches.js";
import { encode } from "./json.js";
import type { Lease } from "./lease.js";
import type { Api } from "./schema.js";
import type { Transport } from "./transport.js";

interface Completion {
  lease: Lease;
  result: unknown;
}

/**
 * Completes tasks in batches. Whatever a batch does not complete is sent alone, with the usual
 * retries and errors. That is safe because completing a task twice is accepted.
 */
export class Completions {
  readonly #batches = new Batches<Completion>((it) => this.#send(it));

  constructor(private readonly api: Transport) {}

  async complete(lease: Lease, value: unknown): Promise<void> {
    const json = encode({ result: value });
    // A copy, since the application may change its object before the batch is sent.
    const { result } = JSON.parse(json) as { result?: unknown };
    // Parsing rounds a `bigint`, and a long number that was written with `JSON.rawJSON`.
    if (JSON.stringify({ result }) !== json) return sendAlone({ lease, result: value });
    if (!(await this.#batches.submit({ lease, result }, json.length))) await sendAlone({ lease, result });
  }

  async #send(completions: Completion[]): Promise<boolean[]> {
    const [first] = completions;
    if (first && completions.length === 1) return sendAlone(first).then(() => [true]);
    const open = completions.filter((it) => !it.lease.signal.aborted);
    if (open.length < 2) return [];
    const body: Api["TaskCompletions"] = {
      items: open.map(({ lease: { task }, result }) => {
        return { task_id: task.task_id, lease_token: task.lease_token, result };
      }),
    };
    try {
      type Outcomes = Api["CompletionOutcomes"];
      const path = "/api/tasks/complete";
      const { items } = await this.api.request<Outcomes>("POST", path, body, { retrySeconds: 0 });
      return completions.map((it) => items[open.indexOf(it)]?.status === "DONE");
    } catch {
      return [];
    }
  }
}

async function sendAlone({ lease, result }: Completion): Promise<void> {
  if (!lease.signal.aborted) await lease.send("status", { status: "DONE", result });
}
