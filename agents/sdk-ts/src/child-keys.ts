// The idempotency key of a child task that was given none.
import { encode, sha256 } from "./json.js";
import type { Lease } from "./lease.js";
import { Present } from "./present.js";
import { canonical } from "./tool-record.js";

/** Returns a key from the enclosing step or tool call, the content, and its number there. */
export async function derivedKey(lease: Lease, child: object): Promise<string> {
  const content = JSON.parse(encode(child)) as { run_at?: string };
  // A time with milliseconds was computed from the clock.
  if (/\.\d*[1-9]/.test(content.run_at ?? "")) delete content.run_at;
  const place = lease.parallel.enclosing().map((it) => it.identity ?? it.key);
  const text = JSON.stringify([place, new Present(lease.started).masked(canonical(content))]);
  const name = (await sha256(`${text} ${lease.nextOccurrence(text)}`)).slice(0, 32);
  // The database drops the last part, which keeps the API from returning a stored response.
  return `devart:child:${lease.task.task_id}:${name}@${Math.floor(Math.random() * 2 ** 48)}`;
}
