import { RemoteTask } from "./remote-task.js";
import type { Api } from "./schema.js";
import type { TaskRecord } from "./task.js";
import { hasEnded } from "./transcripts.js";
import type { Transport } from "./transport.js";

const MAX_WAIT_SECONDS = 30;

/** A task has no result: it failed, was cancelled or skipped, or did not end in time. */
export class TaskNotDone extends Error {
  override name = "TaskNotDone";
  /** Whether the task is still unfinished. */
  readonly timedOut: boolean;

  constructor(readonly task: TaskRecord) {
    const state = hasEnded(task) ? task.status : `still ${task.status}`;
    super(`task ${task.id} is ${state}${task.last_error ? `: ${task.last_error}` : ""}`);
    this.timedOut = !hasEnded(task);
  }
}

/** A task that an application created or looked up. */
export class TaskHandle extends RemoteTask {
  constructor(
    api: Transport,
    /** The task as it was last read. */
    public record: TaskRecord,
  ) {
    super(api, record.id);
  }

  /** The message that the task was created with. */
  get message(): string {
    return this.record.description || this.record.title;
  }

  /** Waits for the result, or throws `TaskNotDone`. A timeout leaves the task running. */
  async result(options: { timeoutSeconds?: number; signal?: AbortSignal } = {}): Promise<unknown> {
    const deadline = performance.now() + (options.timeoutSeconds ?? Infinity) * 1000;
    do {
      const left = Math.max(Math.ceil((deadline - performance.now()) / 1000), 0);
      const seconds = Math.min(left, MAX_WAIT_SECONDS);
      this.record = await this.api.request("GET", `${this.path}?wait_seconds=${seconds}`, undefined, {
        timeoutSeconds: seconds + 15,
        // The task outlasts an outage of the API, and so does the wait for it.
        retrySeconds: left,
        exactIntegers: true,
        signal: options.signal,
      });
    } while (!hasEnded(this.record) && performance.now() < deadline);
    if (this.record.status !== "DONE") throw new TaskNotDone(this.record);
    return this.record.result;
  }

  /** Cancels the task, and with `descendants` its unfinished descendants too. */
  override async cancel({ descendants }: { descendants?: boolean } = {}): Promise<void> {
    await this.api.request("POST", `${this.path}/cancel`, descendants ? { descendants } : {});
  }

  /** Returns a token with which a browser follows this task. It lasts 15 minutes by default. */
  async accessToken({ expiresInSeconds }: { expiresInSeconds?: number } = {}): Promise<string> {
    const [path, body] = [`${this.path}/access-token`, { expires_in_seconds: expiresInSeconds }];
    return (await this.api.request<Api["TaskAccessToken"]>("POST", path, body)).token;
  }
}
