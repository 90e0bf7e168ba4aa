import { ApiError, isSuspension, StepRefused, TaskWaits } from "./errors.js";
import { Parallel } from "./parallel.js";
import type { RecordedSteps } from "./recorded-steps.js";
import { backoff, type Logger, sleep } from "./runtime.js";
import type { Api } from "./schema.js";
import { Names } from "./step-names.js";
import type { StreamSender } from "./stream-sender.js";
import { LogBuffer } from "./task-log.js";
import { TaskStream } from "./task-stream.js";
import { ToolContexts } from "./tool-contexts.js";
import type { RequestOptions, Transport } from "./transport.js";
import { UnbegunSteps } from "./unbegun-steps.js";
import { WorkspaceSlot } from "./workspace/slot.js";

const NEED_NO_STEPS = new Set(["logs", "extend-lease"]);

/** One attempt at a task: the state that the worker, the heartbeat and the handler share. */
export class Lease {
  readonly started = Date.now();
  readonly logs: LogBuffer;
  readonly stream: TaskStream;
  /** The reason of a stop or pause that applies to the task. */
  stopReason: string | undefined;
  readonly parallel = new Parallel(this);
  readonly workspace = new WorkspaceSlot(this);
  /** How often each identical tool call or child has occurred. */
  readonly #occurrences = new Map<string, number>();
  readonly #released = new Map<string, number[]>();
  /** The names of the steps, waits and approvals so far. */
  readonly stepNames = new Names();
  /** False if an older SDK began the task, which then keeps its names. Unknown until the first step or tool call. */
  hasUniqueNames: boolean | undefined;
  /** The request for `hasUniqueNames`, while it is in flight. */
  naming: Promise<void> | undefined;
  /** The task's steps, once the API has said whether it has any. */
  recordedSteps: RecordedSteps | undefined;
  readonly unbegunSteps = new UnbegunSteps(this);
  readonly replayedSteps: string[] = [];
  readonly contexts: ToolContexts;
  /** An error from a tool that ends the attempt, even if a framework catches it. */
  interruption: Error | undefined;
  /** This attempt's key, once it was requested. */
  gatewayKey: string | undefined;
  /** Whether a heartbeat failed during this attempt. */
  missedHeartbeat = false;
  readonly #ended = new AbortController();
  /** Aborts when the task is no longer this agent's. */
  readonly signal: AbortSignal = this.#ended.signal;

  constructor(
    readonly api: Transport,
    readonly task: Api["ClaimedTask"],
    readonly logger: Logger,
    /** Aborts when the worker starts to shut down. */
    readonly stopping: AbortSignal,
    streams: StreamSender,
  ) {
    this.contexts = new ToolContexts(task.attempt, this.started);
    this.logs = new LogBuffer(this, logger);
    this.stream = new TaskStream(this, streams);
  }

  /** Returns the number of a tool call or a child among those with the same key. */
  nextOccurrence(key: string): number {
    const released = this.#released.get(key)?.shift();
    if (released !== undefined) return released;
    const occurrence = (this.#occurrences.get(key) ?? 0) + 1;
    this.#occurrences.set(key, occurrence);
    return occurrence;
  }

  /** Lets `nextOccurrence` return these numbers again. */
  releaseOccurrences(key: string, numbers: number[]): void {
    this.#released.set(key, [...numbers, ...(this.#released.get(key) ?? [])].sort((a, b) => a - b));
  }

  /** Sends the buffered log lines and chunks, which need the lease. */
  async flush(): Promise<void> {
    await Promise.all([this.logs.flush(), this.stream.flush()]);
  }

  end(reason: Error): void {
    this.#ended.abort(reason);
  }

  /** Reports that the handler has returned, so that the next task of its key or conversation can start. */
  async freeSlot(): Promise<void> {
    const { task_id, lease_token } = this.task;
    const options = { timeoutSeconds: 5, retrySeconds: 0 };
    // A task without a key has no slot, and a slot is also freed when the lease expires.
    await this.api.request("POST", `/api/tasks/${task_id}/free-slot`, { lease_token }, options).catch(() => undefined);
  }

  /** Makes an error end the attempt even if it is caught, and returns it. */
  interrupt(error: Error): Error {
    this.interruption ??= error;
    for (const work of this.parallel.enclosing()) work.interruption = error;
    return error;
  }

  /** Keeps an attempt that has ended from starting more work. */
  throwIfEnded(): void {
    if (this.interruption) throw this.interrupt(this.interruption);
    this.signal.throwIfAborted();
  }

  /** Sends a request with the lease token to one of the task's routes. */
  async send<T>(action: string, body: object, options?: RequestOptions): Promise<T> {
    this.signal.throwIfAborted();
    const { task_id, lease_token } = this.task;
    const method = action === "status" ? "PUT" : "POST";
    const path = `/api/tasks/${task_id}/${action}`;
    const request = () => this.api.request<T>(method, path, { ...body, lease_token }, options);
    return NEED_NO_STEPS.has(action) ? request() : this.unbegunSteps.begun(request, options);
  }

  /** Like `send`, but outlasts an outage of the API for as long as the lease does. */
  persist<T>(action: string, body: object): Promise<T> {
    return this.outlast(() => this.send<T>(action, body));
  }

  /** Repeats a request during an outage of the API. It must throw once the lease has ended. */
  async outlast<T>(request: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await request();
      } catch (error) {
        if (!(error instanceof ApiError && error.transient) || error.status === 500) throw error;
        await sleep(backoff(4), this.signal);
      }
    }
  }

  async gateway(): Promise<Api["GatewayAccess"]> {
    const access = await this.send<Api["GatewayAccess"]>("gateway", {});
    this.gatewayKey = access.api_key;
    return access;
  }

  /** Returns whether the gateway has suspended the task. A framework may hide its response. */
  async isSuspended(): Promise<boolean> {
    if (!this.gatewayKey) return false;
    // An agent cannot read a task that has left it, but the refusal has its status.
    const extension = this.send("extend-lease", { seconds: 60 }, { retrySeconds: 0 });
    return extension.then(() => false, isSuspension);
  }

  /** Runs a request that may make the task wait. */
  async mayWait<T>(request: () => Promise<T>): Promise<T> {
    await this.flush();
    this.throwIfEnded();
    try {
      return await this.unbegunSteps.begun(request);
    } catch (error) {
      // The task tried to wait inside a step, and so would every retry.
      const isInStep = error instanceof ApiError && error.code === "wrong_state";
      throw isInStep ? new StepRefused(error.message) : error;
    }
  }

  /** Ends the handler of a task that now waits. */
  leave(waitsFor: string): never {
    const waits = new TaskWaits(`task ${this.task.task_id} is waiting for ${waitsFor}`);
    this.end(waits);
    throw waits;
  }
}
