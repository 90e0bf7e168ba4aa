// Starts a run or a task once, when a handler that gives no key runs again.
import { currentContext } from "./context.js";
import { ApiError, StepRefused } from "./errors.js";
import { decodeExactly, encode, sha256 } from "./json.js";
import { Present, TIME } from "./present.js";
import { canonical } from "./tool-record.js";

/**
 * Calls `start` with a key. In a handler it is derived as for a child, and is otherwise random. The
 * key ignores dates and times, so the API refuses a repetition in which only they differ.
 */
export async function startOnce<T>(subject: string, content: object, start: (key: string) => Promise<T>): Promise<T> {
  const lease = currentContext()?.lease;
  if (!lease) return start(crypto.randomUUID());
  const place = lease.parallel.enclosing().map((it) => it.identity ?? it.key);
  const timeless = new Present(lease.started).masked(canonical(decodeExactly(encode(content))).replace(TIME, "<time>"));
  const text = JSON.stringify([place, subject, timeless]);
  const name = (await sha256(`${text} ${lease.nextOccurrence(text)}`)).slice(0, 32);
  try {
    return await start(`devart:start:${lease.task.task_id}:${name}`);
  } catch (error) {
    if (!isDuplicate(error)) throw error;
    const problem =
      `an earlier attempt started ${subject} with another time, file or order of fields: ` +
      "start it in a step, or compute those values in one";
    throw lease.interrupt(new StepRefused(problem));
  }
}

/** Returns whether the API has refused a key because it belongs to another request. */
export function isDuplicate(error: unknown): boolean {
  return error instanceof ApiError && error.code === "duplicate";
}
