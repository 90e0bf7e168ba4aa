// The idempotency key of a child task that was given none. A date may be the current one, which
// differs between attempts, or data that happens to be today's. So the key ignores all dates and
// times, and `checkTimes` compares them with the child's.
import { TaskFailed } from "./errors.js";
import { encode, sha256 } from "./json.js";
import type { Lease } from "./lease.js";
import { Present, TIME } from "./present.js";
import { canonical } from "./tool-record.js";

interface Texts {
  title: string;
  description?: string | null;
  payload?: unknown;
}

const textsOf = (child: Texts): string => encode([child.title, child.description, child.payload]);

/** Returns a key from the enclosing step or tool call, the content, and its number there. */
export async function derivedKey(lease: Lease, child: Texts): Promise<string> {
  const content = JSON.parse(encode(child)) as { run_at?: string };
  // A time with milliseconds was computed from the clock.
  if (/\.\d*[1-9]/.test(content.run_at ?? "")) delete content.run_at;
  const place = lease.parallel.enclosing().map((it) => it.identity ?? it.key);
  const timeless = new Present(lease.started).masked(canonical(content).replace(TIME, "<time>"));
  const text = JSON.stringify([place, timeless, content.run_at]);
  const name = (await sha256(`${text} ${lease.nextOccurrence(text)}`)).slice(0, 32);
  // The database drops the last part, which keeps the API from returning a stored response.
  return `devart:child:${lease.task.task_id}:${name}@${Math.floor(Math.random() * 2 ** 48)}`;
}

/** Fails the task if the content has a time that is neither the child's nor the current one. */
export function checkTimes(lease: Lease, content: Texts, child: Texts): void {
  const stored = textsOf(child);
  const times = new Present(lease.started).masked(textsOf(content)).match(TIME);
  const other = times?.find((it) => !stored.includes(it));
  if (other === undefined) return;
  throw new TaskFailed(
    `An earlier attempt created the child "${child.title}" with another time than ${other}. ` +
      "Give each child a key, and compute its times in a step.",
    { retryable: false },
  );
}
