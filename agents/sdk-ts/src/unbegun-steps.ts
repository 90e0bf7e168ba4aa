// A new step that may run twice needs one request, which saves its result. It is begun after all if
// it takes long, or before any request for which it matters that a step is running, such as a wait.
import { Batches } from "./batches.js";
import { ApiError } from "./errors.js";
import type { Lease } from "./lease.js";
import type { Api } from "./schema.js";
import type { RequestOptions, Transport } from "./transport.js";

const SHOW_AFTER_MS = 250;
const ONE_ATTEMPT = { retrySeconds: 0 };

type Finished = Api["FinishedStep"] & { result: unknown };

interface Step {
  effect: Api["StepEffect"];
  started: number;
  timer: ReturnType<typeof setTimeout>;
  /** Its latest request, which the next one waits for. It never rejects. */
  request: Promise<unknown>;
}

const batchesByApi = new WeakMap<Transport, Batches<Finished>>();

/** The running steps of one attempt that the API has not heard of. */
export class UnbegunSteps {
  readonly #steps = new Map<string, Step>();
  #requests = 0;
  #confirmed = -Infinity;

  constructor(private readonly lease: Lease) {}

  /** Notes that the API has just accepted a request under the lease. */
  confirmLease(): void {
    this.#confirmed = performance.now();
  }

  /** Notes a step that is about to run, unless the lease may have ended or be about to. */
  add(key: string, effect: Api["StepEffect"]): boolean {
    if (this.#requests > 0 || performance.now() - this.#confirmed > SHOW_AFTER_MS) return false;
    if (!key.isWellFormed()) return false;
    const timer = setTimeout(() => void this.#begin(key, {}).catch(() => undefined), SHOW_AFTER_MS);
    this.#steps.set(key, { effect, started: performance.now(), timer, request: Promise.resolve() });
    return true;
  }

  /** Lets the API know of all running steps, during a request under the lease. */
  async begun<T>(request: () => Promise<T>, { retrySeconds, timeoutSeconds }: RequestOptions = {}): Promise<T> {
    this.#requests++;
    try {
      for (const key of [...this.#steps.keys()]) await this.#begin(key, { retrySeconds, timeoutSeconds });
      return await request();
    } finally {
      this.#requests--;
    }
  }

  /** Returns whether the step was saved. If not, its own route must save it or say why not. */
  save(key: string, result: unknown): Promise<boolean> {
    const { api, task, signal } = this.lease;
    const batches = batchesByApi.get(api) ?? new Batches<Finished>((items) => send(api, items));
    batchesByApi.set(api, batches);
    return this.#inTurn(key, async ({ effect, started }) => {
      const milliseconds = Math.round(performance.now() - started);
      const { task_id, lease_token } = task;
      return !signal.aborted && batches.submit({ task_id, lease_token, key, effect, result, milliseconds });
    });
  }

  /** Rejects only if the API does not respond. */
  async #begin(key: string, options: RequestOptions): Promise<boolean> {
    const { api, task, signal } = this.lease;
    const path = `/api/tasks/${task.task_id}/steps/${encodeURIComponent(key)}/begin`;
    return this.#inTurn(key, async ({ effect }) => {
      try {
        await api.request("POST", path, { effect, lease_token: task.lease_token }, { ...options, signal });
      } catch (error) {
        if (error instanceof ApiError && error.transient) throw error;
      }
      return true;
    });
  }

  /** Sends a request if the step is still not begun. True from `request` means that the API has it. */
  async #inTurn(key: string, request: (step: Step) => Promise<boolean>): Promise<boolean> {
    const step = this.#steps.get(key);
    if (!step) return false;
    const sent = step.request.then(async () => {
      if (!this.#steps.has(key) || !(await request(step))) return false;
      clearTimeout(step.timer);
      return this.#steps.delete(key);
    });
    step.request = sent.catch(() => undefined);
    return sent;
  }
}

async function send(api: Transport, items: Finished[]): Promise<boolean[]> {
  try {
    return (await api.request<Api["SavedSteps"]>("POST", "/api/steps", { items }, ONE_ATTEMPT)).saved;
  } catch {
    return [];
  }
}
