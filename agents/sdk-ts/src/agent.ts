import { type Logger, variable } from "./runtime.js";
import type { Api } from "./schema.js";
import type { TaskRecord } from "./task.js";
import { Transport } from "./transport.js";
import { type Handler, type RunOptions, Worker } from "./worker.js";

export interface AgentOptions {
  /** The API's address. The default is the variable `DEVART_API_URL`. */
  apiUrl?: string;
  /** The key that `devart agent register` printed. The default is the variable `DEVART_API_KEY`. */
  apiKey?: string;
  /** How long a request is retried while the API does not respond. The default is 30. */
  retrySeconds?: number;
  /** The default is `console`. */
  logger?: Logger;
  /** Replaces the global `fetch`, for example to use a proxy. */
  fetch?: typeof fetch;
}

/** An agent's connection to devart. */
export class Agent {
  readonly #api: Transport;
  readonly #logger: Logger;
  #worker: Pick<Worker<unknown>, "stop" | "requeue"> | undefined;

  constructor(options: AgentOptions = {}) {
    this.#api = new Transport(
      options.apiUrl ?? required("DEVART_API_URL", "apiUrl"),
      options.apiKey ?? required("DEVART_API_KEY", "apiKey"),
      options.retrySeconds ?? 30,
      options.fetch ?? fetch,
    );
    this.#logger = options.logger ?? console;
  }

  /**
   * Claims tasks and runs `handler` on each until stopped. Resolves to the number of tasks claimed.
   *
   * The handler's return value completes its task, and an error fails the attempt. The first SIGINT
   * or SIGTERM lets the running tasks finish; a second requeues them without using a retry.
   */
  async run<Payload = unknown>(handler: Handler<Payload>, options: RunOptions = {}): Promise<number> {
    if (this.#worker) throw new Error("this agent is already running");
    const worker = new Worker(this.#api, this.#logger, handler, options);
    this.#worker = worker;
    try {
      return await worker.run();
    } finally {
      this.#worker = undefined;
    }
  }

  /** Makes `run` resolve once the running tasks finish, or with `requeue` once they are requeued. */
  stop({ requeue = false }: { requeue?: boolean } = {}): void {
    this.#worker?.stop();
    if (requeue) this.#worker?.requeue();
  }

  /** Reads a task that this agent claimed or created. */
  getTask(id: string): Promise<TaskRecord> {
    return this.#api.request("GET", `/api/tasks/${encodeURIComponent(id)}`);
  }

  /** Emits an event. Returns whether it is the first with its name and key; later ones are ignored. */
  async emitEvent(name: string, options: Omit<Api["NewEvent"], "name"> = {}): Promise<boolean> {
    const body: Api["NewEvent"] = { ...options, name };
    return (await this.#api.request<Api["EmittedEvent"]>("POST", "/api/events", body)).first;
  }
}

function required(name: string, option: string): string {
  const value = variable(name);
  if (!value) throw new Error(`${name} is not set. Set it, or pass ${option} to new Agent().`);
  return value;
}
