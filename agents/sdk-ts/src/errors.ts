/** The API rejected a request or did not respond. */
export class ApiError extends Error {
  override name = "ApiError";

  /**
   * @param code such as `lease_lost`; `no_answer` if no response from devart arrived.
   * @param status the HTTP status; 0 with `no_answer`.
   * @param detail the message without the code.
   */
  constructor(
    readonly code: string,
    readonly status: number,
    readonly detail: string,
    readonly retryAfterSeconds = 0,
  ) {
    super(`${detail} (${code})`);
  }

  /** Whether the same request may succeed later. */
  get transient(): boolean {
    if (this.code === "no_gateway") return false; // A missing setting, although its status is 503.
    return [0, 408, 425, 429, 500, 502, 503, 504].includes(this.status);
  }
}

/** Throw this from a handler to choose whether and when the task is retried. */
export class TaskFailed extends Error {
  override name = "TaskFailed";
  readonly retryable: boolean;
  readonly retryAfterSeconds: number | undefined;

  constructor(message: string, options: { retryable?: boolean; retryAfterSeconds?: number } = {}) {
    super(message);
    this.retryable = options.retryable ?? true;
    this.retryAfterSeconds = options.retryAfterSeconds;
  }
}

/** A step cannot run or be saved, and a retry would not help. The task fails permanently. */
export class StepRefused extends TaskFailed {
  override name = "StepRefused";

  constructor(message: string) {
    super(message, { retryable: false });
  }
}

/**
 * A tool call was rejected, a policy denied it, or its request expired. The message has the
 * approver's comment or the policy's message.
 */
export class ToolRejected extends Error {
  override name = "ToolRejected";
}

/**
 * Throw this from a `once` tool that has done nothing, so that it may be called again. After any
 * other error, except those in `noEffectErrors`, it may have taken effect, and a user decides first.
 */
export class NoEffect extends Error {
  override name = "NoEffect";
}

/** Throw this from a handler to leave the task to other agents. */
export class TaskDeclined extends Error {
  override name = "TaskDeclined";
}

/** Throw this from a handler to requeue the task without using a retry; see `task.stopReason`. */
export class TaskStopped extends Error {
  override name = "TaskStopped";
}

/** This agent cannot continue the task at the moment. It is requeued without using a retry. */
export class TaskDeferred extends TaskStopped {}

/** The task now waits, and its handler will run again later. Let this propagate. */
export class TaskWaits extends Error {
  override name = "TaskWaits";
}

/** Returns whether an error is the API's response with one of these statuses. */
export function hasStatus(error: unknown, ...statuses: number[]): error is ApiError {
  return error instanceof ApiError && statuses.includes(error.status);
}

/** Returns whether a request that needs a lease was rejected because the lease has ended. */
export function isLeaseGone(error: unknown): error is ApiError {
  return hasStatus(error, 403, 404, 409);
}

/** Returns whether a request was rejected because its task waits, as for a decision or an account. */
export function isSuspension(error: unknown): boolean {
  return error instanceof ApiError && /\bA?WAITING/.test(error.message);
}

/** For a replayed error with fields that throw, a copy without them. */
export const storedParts = new WeakMap<object, Error>();

/** Returns an error and the errors that it wraps, outermost first. */
export function causes(error: unknown): object[] {
  const found = new Set<object>();
  const add = (value: unknown): void => {
    if (typeof value === "object" && value !== null && found.size < 50) found.add(storedParts.get(value) ?? value);
  };
  add(error);
  for (const item of found) {
    if ("cause" in item) add(item.cause);
    if ("errors" in item && Array.isArray(item.errors)) item.errors.forEach(add);
  }
  return [...found];
}
