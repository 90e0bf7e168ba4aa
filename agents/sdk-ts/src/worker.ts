import { Completions } from "./completions.js";
import { loadContext, withContext } from "./context.js";
import { ApiError, hasStatus, TaskFailed, TaskStopped, TaskWaits } from "./errors.js";
import { gatewayRefusal } from "./gateway.js";
import { Heartbeat } from "./heartbeat.js";
import { Lease } from "./lease.js";
import { type Outcome, outcomeOfError, report } from "./outcome.js";
import { backoff, type Logger, onSignals, sleep } from "./runtime.js";
import type { Api } from "./schema.js";
import { StreamSender } from "./stream-sender.js";
import { Task } from "./task.js";
import type { Transport } from "./transport.js";

/** Takes a task and returns its JSON-serializable result, or a promise of it. */
export type Handler<Payload = unknown> = (task: Task<Payload>) => unknown;

export interface RunOptions {
  /** How many tasks run at once. The default is 1. */
  concurrency?: number;
  /** Return after this many tasks were claimed and have ended or begun to wait. */
  maxTasks?: number;
  /** How long a claim waits on an empty queue, 1 to 30. Stopping can take as long. Default 5. */
  waitSeconds?: number;
  /** The longest time between heartbeats. The default is 15. */
  heartbeatSeconds?: number;
  /**
   * How long a handler that has lost its lease, as after a timeout, counts toward `concurrency`. After
   * that the agent claims another task, while it runs on. The default is 30.
   */
  abandonSeconds?: number;
  /** False leaves SIGINT and SIGTERM to the application, which then calls `stop`. */
  handleSignals?: boolean;
  /** Also take tasks that require no capability. An agent without capabilities always does. */
  generalTasks?: boolean;
}

const MAX_CLAIM = 100;
const MAX_TIMER_MS = 2 ** 31 - 1;
// About 20 seconds. After a longer outage, the leases of a lost response are about to expire.
const ATTEMPTS_PER_CLAIM = 8;
const STALE_KEY =
  "the model client has the gateway key of an earlier task or attempt. Create it with " +
  "agent.gateway(), or in each attempt with task.gateway()";

/** The loop behind `Agent.run`. */
export class Worker<Payload> {
  readonly #options: Required<RunOptions>;
  readonly #heartbeat: Heartbeat;
  readonly #completions: Completions;
  readonly #streams: StreamSender;
  readonly #running = new Set<Lease>();
  /** The timers after which handlers that have lost their lease are abandoned. */
  readonly #overdue = new Map<Lease, ReturnType<typeof setTimeout>>();
  readonly #releases: Promise<void>[] = [];
  readonly #stopping = new AbortController();
  #claimed = 0;
  #failure: Error | undefined;
  #onTaskEnd = (): void => undefined;

  constructor(
    private readonly api: Transport,
    private readonly logger: Logger,
    private readonly handler: Handler<Payload>,
    options: RunOptions,
  ) {
    if (typeof handler !== "function") throw new TypeError("handler must be a function");
    this.#options = {
      concurrency: positive("concurrency", options.concurrency) ?? 1,
      maxTasks: positive("maxTasks", options.maxTasks) ?? Infinity,
      waitSeconds: positive("waitSeconds", options.waitSeconds) ?? 5,
      heartbeatSeconds: positive("heartbeatSeconds", options.heartbeatSeconds) ?? 15,
      abandonSeconds: positive("abandonSeconds", options.abandonSeconds) ?? 30,
      handleSignals: options.handleSignals ?? true,
      generalTasks: options.generalTasks ?? false,
    };
    this.#completions = new Completions(api);
    this.#streams = new StreamSender(api);
    const { concurrency, heartbeatSeconds, generalTasks } = this.#options;
    const detail = () => ({
      takes_general_tasks: generalTasks,
      ...(this.#running.size >= concurrency && { full_at: concurrency }),
    });
    const onStop = (error?: Error) => {
      if (!error && !this.#isStopping()) logger.warn("this agent was deactivated, stopping");
      this.#failure ??= error;
      this.stop();
    };
    this.#heartbeat = new Heartbeat(api, heartbeatSeconds, logger, onStop, detail);
  }

  async run(): Promise<number> {
    const finished = new AbortController();
    const heartbeats = this.#heartbeat.run(finished.signal);
    const unlisten = this.#options.handleSignals ? onSignals(() => this.#onSignal()) : undefined;
    try {
      await loadContext();
      await this.#claimUntilStopped();
    } finally {
      while (this.#running.size > 0) await this.#nextTaskEnd();
      finished.abort();
      unlisten?.();
      await Promise.all([heartbeats, ...this.#releases]);
    }
    if (this.#failure) throw this.#failure;
    return this.#claimed;
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Requeues the running tasks without waiting for their handlers. */
  requeue(): void {
    for (const lease of this.#running) {
      if (!lease.signal.aborted) this.#releases.push(this.#release(lease));
      this.#forget(lease);
    }
  }

  #isStopping(): boolean {
    return this.#stopping.signal.aborted;
  }

  #onSignal(): void {
    if (this.#isStopping()) {
      this.requeue();
    } else if (this.#running.size > 0) {
      const count = this.#running.size;
      this.logger.warn(`stopping after ${count} running task(s); a second signal requeues them`);
    }
    this.stop();
  }

  async #claimUntilStopped(): Promise<void> {
    const { concurrency, maxTasks } = this.#options;
    while (!this.#isStopping() && this.#claimed < maxTasks) {
      const room = Math.min(concurrency - this.#running.size, maxTasks - this.#claimed, MAX_CLAIM);
      if (room === 0) {
        await this.#nextTaskEnd();
        continue;
      }
      const tasks = await this.#claim(room);
      const leases = tasks.map(
        (it) => new Lease(this.api, it, this.logger, this.#stopping.signal, this.#streams),
      );
      if (this.#isStopping()) await Promise.all(leases.map((lease) => this.#release(lease)));
      else for (const lease of leases) void this.#work(lease);
    }
  }

  /** A claim is never aborted: its tasks would be stranded until their leases expire. */
  async #claim(room: number): Promise<Api["ClaimedTask"][]> {
    const { waitSeconds } = this.#options;
    const body: Api["ClaimRequest"] = { max_tasks: room, wait_seconds: waitSeconds };
    // With the same key, a retry returns the tasks and leases of a lost response.
    const idempotencyKey = crypto.randomUUID();
    const options = { idempotencyKey, timeoutSeconds: waitSeconds + 15 + room, retrySeconds: 0, exactIntegers: true };
    for (let attempt = 0; attempt < ATTEMPTS_PER_CLAIM && !this.#isStopping(); attempt++) {
      try {
        type Claimed = Api["ClaimedTasks"] | undefined;
        const claimed = await this.api.request<Claimed>("POST", "/api/tasks/claim", body, options);
        return claimed?.items ?? [];
      } catch (error) {
        // The heartbeat tells a deactivation, which ends the run normally, from a wrong key.
        if (hasStatus(error, 403)) await this.#heartbeat.beat();
        if (this.#isStopping()) break;
        if (!(error instanceof ApiError && error.transient)) throw error;
        this.logger.warn(`could not claim a task, retrying: ${error.message}`);
        await sleep(Math.max(backoff(attempt), error.retryAfterSeconds), this.#stopping.signal);
      }
    }
    return [];
  }

  async #work(lease: Lease): Promise<void> {
    const id = lease.task.task_id;
    this.#claimed++;
    this.#running.add(lease);
    this.#heartbeat.add(lease);
    lease.signal.addEventListener("abort", () => this.#abandonLater(lease));
    let isReported = false;
    try {
      const outcome = await this.#handle(lease);
      const wouldWarn = lease.signal.reason instanceof ApiError || outcome?.action === "report-failure";
      if (wouldWarn && (await lease.isSuspended())) return;
      if (lease.signal.reason instanceof ApiError && outcome) {
        this.logger.warn(`dropped the outcome of task ${id}: ${lease.signal.reason.message}`);
      }
      if (!outcome || lease.signal.aborted) return;
      if (outcome.action === "report-failure") {
        this.logger.warn(`task ${id} failed: ${outcome.body.error}`);
      }
      // A stop does not always keep the task from being claimed again at once.
      if (outcome.action === "release") await sleep(backoff(4), this.#stopping.signal);
      await lease.flush();
      isReported = await report(lease, outcome, this.#completions, this.logger);
    } catch (error) {
      this.logger.warn(`could not report task ${id}, its lease will expire: ${String(error)}`);
    } finally {
      lease.end(new Error(`the attempt at task ${id} has ended`));
      if (!isReported && !(lease.signal.reason instanceof TaskWaits)) await lease.freeSlot();
      this.#forget(lease);
    }
  }

  async #handle(lease: Lease): Promise<Outcome | undefined> {
    try {
      const payload = lease.task.payload as Payload;
      const result = await withContext({ lease, enclosing: [] }, () => this.handler(new Task(lease, payload)));
      await lease.stream.flush();
      if (!lease.interruption) await lease.workspace.complete();
      if (lease.interruption) throw lease.interruption;
      return { action: "status", body: { status: "DONE", result } };
    } catch (error) {
      if (error instanceof TaskWaits && lease.signal.aborted) return undefined;
      const isStale = !lease.gatewayKey && gatewayRefusal(error)?.code === "lease_ended";
      const cause = isStale ? new TaskFailed(STALE_KEY) : (lease.interruption ?? error);
      return outcomeOfError(cause, lease.missedHeartbeat);
    } finally {
      await lease.workspace.close();
    }
  }

  async #release(lease: Lease): Promise<void> {
    const { task_id, lease_token } = lease.task;
    const idempotencyKey = `release-${lease_token}`;
    const sent = lease.send("release", {}, { idempotencyKey, timeoutSeconds: 5, retrySeconds: 5 });
    lease.end(new TaskStopped("the agent is shutting down"));
    await sent.catch((error: unknown) => {
      this.logger.warn(`could not requeue task ${task_id}, its lease will expire: ${String(error)}`);
    });
  }

  #abandonLater(lease: Lease): void {
    const abandon = () => {
      this.logger.warn(
        `abandoned the handler of task ${lease.task.task_id}, which still runs after its lease ended. ` +
          "Pass task.signal to the calls that it waits for",
      );
      this.#forget(lease);
    };
    this.#overdue.set(lease, setTimeout(abandon, Math.min(this.#options.abandonSeconds * 1000, MAX_TIMER_MS)));
  }

  #forget(lease: Lease): void {
    clearTimeout(this.#overdue.get(lease));
    this.#overdue.delete(lease);
    this.#running.delete(lease);
    this.#onTaskEnd();
  }

  #nextTaskEnd(): Promise<void> {
    return new Promise((resolve) => (this.#onTaskEnd = resolve));
  }
}

function positive(name: string, value: number | undefined): number | undefined {
  if (value === undefined || (Number.isInteger(value) && value > 0)) return value;
  throw new RangeError(`${name} must be a positive integer, not ${value}`);
}
