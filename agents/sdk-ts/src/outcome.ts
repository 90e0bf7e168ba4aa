// Turns a handler's result or error into the request that ends its attempt, and delivers it.
import type { Completions } from "./completions.js";
import {
  ApiError,
  causes,
  hasStatus,
  isLeaseGone,
  isSuspension,
  TaskDeclined,
  TaskDeferred,
  TaskFailed,
  TaskStopped,
} from "./errors.js";
import { gatewayRefusal, isPermanentModelError, lacksAccount } from "./gateway.js";
import { describe } from "./json.js";
import type { Lease } from "./lease.js";
import { backoff, type Logger, sleep } from "./runtime.js";
import type { Api } from "./schema.js";

export type Outcome =
  | { action: "status"; body: Omit<Api["StatusChange"], "lease_token"> }
  | { action: "report-failure"; body: Omit<Api["FailureReport"], "lease_token"> }
  | { action: "decline"; body: Omit<Api["TaskRefusal"], "lease_token"> }
  | { action: "release"; body: Record<string, never> };

const YEAR_SECONDS = 365 * 86_400;

/** Returns how an error ends the attempt, or undefined if the gateway has already ended it. */
export function outcomeOfError(error: unknown, missedHeartbeat = false): Outcome | undefined {
  const refusal = gatewayRefusal(error);
  if (refusal?.endedLease) return undefined;
  const code = error instanceof ApiError ? error.code : refusal?.code;
  if (error instanceof TaskDeferred || (error instanceof ApiError && error.code === "too_many")) {
    return { action: "decline", body: { error: describe(error.message), for_now: true } };
  }
  if (error instanceof TaskStopped || code === "stopped" || code === "paused") {
    return { action: "release", body: {} };
  }
  if (error instanceof TaskDeclined) {
    return { action: "decline", body: { error: describe(error.message) } };
  }
  if (error instanceof TaskFailed) {
    return failure(error.message, error.retryable, error.retryAfterSeconds);
  }
  // Without a failed heartbeat, a wrong address would be tried forever.
  if (refusal ? code === "database_unavailable" : missedHeartbeat && causes(error).some(gotNoResponse)) {
    return { action: "decline", body: { error: describe(error), for_now: true } };
  }
  const isPermanent = hasStatus(error, 400, 404, 413, 414, 422) || isPermanentModelError(error) || lacksAccount(error);
  return failure(error, !isPermanent, refusal?.retryAfterSeconds);
}

function gotNoResponse(error: object): boolean {
  if (error instanceof ApiError) return error.transient && error.status !== 500;
  return "code" in error && /^(ECONNRE|ETIMEDOUT|UND_ERR_)/.test(String(error.code));
}

function failure(error: unknown, retryable: boolean, delay?: number): Outcome {
  const retry_after_seconds = delay && delay > 0 ? Math.min(Math.ceil(delay), YEAR_SECONDS) : null;
  const body = { error: describe(error), retryable, retry_after_seconds };
  return { action: "report-failure", body };
}

/**
 * Reports an outcome, and returns whether the API took it. A result that cannot be stored fails the task
 * permanently.
 */
export async function report(
  lease: Lease,
  outcome: Outcome,
  completions: Completions,
  logger: Logger,
): Promise<boolean> {
  try {
    return await deliver(lease, outcome, completions, logger);
  } catch (error) {
    if (outcome.action !== "status" || hasStatus(error, 401)) throw error;
    const message = `the handler's result was not accepted: ${String(error)}`;
    logger.warn(`task ${lease.task.task_id} failed: ${message}`);
    return deliver(lease, failure(message, false), completions, logger);
  }
}

/** Retries until the API has the outcome or the lease has ended. */
async function deliver(
  lease: Lease,
  { action, body }: Outcome,
  completions: Completions,
  logger: Logger,
): Promise<boolean> {
  const { task_id, lease_token } = lease.task;
  while (!lease.signal.aborted) {
    try {
      // Completing twice is accepted. The other outcomes need a key to find their first response.
      if (action === "status") await completions.complete(lease, body.result);
      else await lease.send(action, body, { idempotencyKey: `${action}-${lease_token}` });
      return true;
    } catch (error) {
      if (isLeaseGone(error)) {
        if (isSuspension(error) || (await lease.isSuspended())) return false;
        logger.warn(`dropped the outcome of task ${task_id}: ${error.message}`);
        return false;
      }
      if (!(error instanceof ApiError && error.transient)) throw error;
      logger.warn(`could not report the outcome of task ${task_id}, retrying: ${error.message}`);
      await sleep(backoff(4), lease.signal);
    }
  }
  return false;
}
