import { currentContext } from "./context.js";
import { detachedProblem } from "./detached-tools.js";
import { ApiError, StepRefused } from "./errors.js";
import { gatewayFetch } from "./gateway-fetch.js";
import type { GatewayOptions } from "./gateway.js";
import { errorClasses } from "./no-effect.js";
import { nodeFetch } from "./node-http.js";
import { receiverOf } from "./receivers.js";
import { type Logger, required, variable } from "./runtime.js";
import type { Api } from "./schema.js";
import { leaseOf, type Task, type TaskRecord } from "./task.js";
import { ToolCall, type ToolOptions, toolSettings } from "./tools.js";
import { Transport } from "./transport.js";
import type { Class } from "./values.js";
import { type Handler, type RunOptions, Worker } from "./worker.js";
import type { WorkspaceOptions } from "./workspace/options.js";

export interface AgentOptions {
  /** The API's address. The default is the variable `DEVART_API_URL`. */
  apiUrl?: string;
  /** The key that `devart agent register` printed. The default is the variable `DEVART_API_KEY`. */
  apiKey?: string;
  /** The key of another project is refused. The default is the variable `DEVART_PROJECT`. */
  project?: string;
  /** How long a request is retried while the API does not respond. The default is 30. */
  retrySeconds?: number;
  /** The default is `console`. */
  logger?: Logger;
  /** Sends all requests, for example through a proxy. The default is `node:http` and the global `fetch`. */
  fetch?: typeof fetch;
  /** The fields of tools' contexts, or of their `this`, that differ in each attempt, such as `request_id`. */
  volatile?: readonly string[];
  /** Errors of these classes mean that a tool did nothing, as `NoEffect` does. For all tools. */
  noEffectErrors?: readonly Class[];
}

/** An agent's connection to devart. */
export class Agent {
  readonly #api: Transport;
  readonly #logger: Logger;
  readonly #key: string;
  readonly #fetch: typeof fetch;
  readonly #volatile: ReadonlySet<string>;
  readonly #noEffectErrors: readonly Class[];
  #worker: Pick<Worker<unknown>, "stop" | "requeue"> | undefined;

  constructor(options: AgentOptions = {}) {
    const url = options.apiUrl ?? required("DEVART_API_URL", "apiUrl", "Agent");
    this.#key = options.apiKey ?? required("DEVART_API_KEY", "apiKey", "Agent");
    this.#fetch = options.fetch ?? fetch;
    const project = options.project ?? variable("DEVART_PROJECT");
    const sendJson = options.fetch ? undefined : nodeFetch;
    this.#api = new Transport(url, this.#key, options.retrySeconds ?? 30, this.#fetch, project, sendJson);
    this.#logger = options.logger ?? console;
    const { volatile = [] } = options;
    if (!(volatile instanceof Array && volatile.every((it) => typeof it === "string"))) {
      throw new TypeError("volatile must be an array of field names");
    }
    this.#volatile = new Set(volatile);
    this.#noEffectErrors = errorClasses(options.noEffectErrors);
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

  /**
   * Wraps a tool so that its calls are recorded, and replayed in later attempts. The first
   * parameter has the model's arguments; a second one is the framework's context, whose changes are
   * replayed too. So are those of `this`, if the tool is called as a method. A replay does not repeat
   * a change of a closure's variables: such a tool needs `replay: false`.
   *
   * Plain data is returned as JSON. A rejected or denied call throws `ToolRejected`. Outside a task
   * the function just runs, unless the call needs approval. The options must have `effect` or
   * `approval`.
   */
  tool<Args extends unknown[], Result, This = unknown>(
    name: string,
    work: (this: This, ...args: Args) => Result,
    options: ToolOptions<Args[0]> = {},
  ): (this: This, ...args: Args) => Promise<Awaited<Result>> {
    if (typeof name !== "string" || !/^[^\s/]{1,128}$/u.test(name)) {
      throw new TypeError("a tool's name must have 1 to 128 characters and no slash or space");
    }
    if (typeof work !== "function") throw new TypeError(`tool ${name} must be a function`);
    const { approval: asks = false } = options;
    const settings = toolSettings(name, options, this.#noEffectErrors);
    const given = leaseOf(options.task);
    const invoke = async (self: This, args: Args): Promise<Awaited<Result>> => {
      // An approver would not see them, and calls that differ only there would look identical.
      if (args.slice(1).some((it) => it !== undefined && (typeof it !== "object" || Array.isArray(it)))) {
        throw new TypeError(`tool ${name} must take its arguments as one object`);
      }
      const decision: unknown = typeof asks === "function" ? await asks(args[0]) : asks;
      const question = decision ? await options.question?.(args[0]) : undefined;
      const call = { ...settings, tool: name, approval: Boolean(decision), question };
      const lease = given ?? currentContext()?.lease;
      if (lease) {
        const problem = call.replay && detachedProblem(call, self, String(work), this.#volatile);
        if (problem) throw lease.interrupt(new StepRefused(problem));
        const recorded = new ToolCall(lease, call, args, this.#volatile, receiverOf(self, work));
        return (await recorded.run(() => work.apply(self, args))) as Awaited<Result>;
      }
      if (this.#worker) throw new Error(`tool ${name} has no current task: pass the option task`);
      if (call.approval) throw new Error(`tool ${name} needs approval, so it runs only in a task`);
      return await work.apply(self, args);
    };
    return function (...args) {
      return invoke(this, args);
    };
  }

  /** Returns the current task's workspace, as `task.workspace` does. Tools find their folder with it. */
  async workspace(options: WorkspaceOptions = {}): Promise<string> {
    const lease = currentContext()?.lease;
    if (!lease) throw new Error("there is no current task: call task.workspace() in a handler");
    return lease.workspace.open(options);
  }

  /**
   * Returns the options for a model client that finds the current task at each request, so that one
   * client serves all tasks: `new OpenAI(await agent.gateway())`.
   */
  async gateway(): Promise<GatewayOptions & { fetch: typeof fetch }> {
    const root = await this.#gatewayRoot();
    const send = gatewayFetch({ root, fetch: this.#fetch });
    return { baseURL: `${root}/v1`, apiKey: "no-task", fetch: send };
  }

  /**
   * Returns the URL of a tool server behind the gateway, and a `fetch` for the MCP client's
   * transport. The client can connect outside a task, but it lists and calls tools only in one.
   */
  async mcpServer(
    name: string,
    { task }: { task?: Task } = {},
  ): Promise<{ url: string; fetch: typeof fetch }> {
    const root = await this.#gatewayRoot();
    const options = { root, fetch: this.#fetch, lease: leaseOf(task), handshakeKey: this.#key };
    return { url: `${root}/mcp/${encodeURIComponent(name)}`, fetch: gatewayFetch(options) };
  }

  async #gatewayRoot(): Promise<string> {
    const url =
      variable("DEVART_GATEWAY_URL") ??
      (await this.#api.request<{ url: string | null }>("GET", "/api/gateway")).url;
    if (url) return url.replace(/(\/v1)?\/*$/, "");
    const detail = "no model gateway is configured: set GATEWAY_URL for the API";
    throw new ApiError("no_gateway", 503, detail);
  }

  /** Reads a task that this agent claimed or created. */
  getTask(id: string): Promise<TaskRecord> {
    return this.#api.request("GET", `/api/tasks/${encodeURIComponent(id)}`, undefined, { exactIntegers: true });
  }

  /** Emits an event. Returns false if an earlier one has its name and key, so that it is ignored. */
  async emitEvent(name: string, options: Omit<Api["NewEvent"], "name"> = {}): Promise<boolean> {
    const body: Api["NewEvent"] = { task_id: currentContext()?.lease.task.task_id ?? null, ...options, name };
    return (await this.#api.request<Api["EmittedEvent"]>("POST", "/api/events", body)).first;
  }
}
