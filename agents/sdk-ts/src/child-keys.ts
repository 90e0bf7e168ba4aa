// Finds or creates a child task that was given no key. A date may be the current one, which differs
// between attempts, or data that happens to be today's. So the key ignores all dates and times, and
// a user decides if the child has another date.
import { TaskFailed } from "./errors.js";
import { decodeExactly, encode, sha256 } from "./json.js";
import type { Lease } from "./lease.js";
import { Present, TIME } from "./present.js";
import type { Task } from "./task.js";
import { canonical } from "./tool-record.js";

interface Texts {
  title: string;
  description?: string | null;
  payload?: unknown;
}

const textsOf = (child: Texts): string => encode([child.title, child.description, child.payload]);

/** Calls `create` with a key from the enclosing step or tool call, the content, and its number there. */
export async function childWithoutKey<Child extends Texts & { id: string }>(
  task: Pick<Task, "requestApproval" | "useApproval">,
  lease: Lease,
  child: Texts,
  create: (key: string) => Promise<Child>,
): Promise<Child> {
  const content = decodeExactly(encode(child)) as { run_at?: string };
  // A time with milliseconds was computed from the clock.
  if (/\.\d*[1-9]/.test(content.run_at ?? "")) delete content.run_at;
  const place = lease.parallel.enclosing().map((it) => it.identity ?? it.key);
  const timeless = new Present(lease.started).masked(canonical(content).replace(TIME, "<time>"));
  const text = JSON.stringify([place, timeless, content.run_at]);
  const numbers: number[] = [];
  const findNext = async (): Promise<Child> => {
    const number = lease.nextOccurrence(text);
    numbers.push(number);
    const name = (await sha256(`${text} ${number}`)).slice(0, 32);
    // The database drops the last part, which keeps the API from returning a stored response.
    return create(`devart:child:${lease.task.task_id}:${name}@${Math.floor(Math.random() * 2 ** 48)}`);
  };
  const dates = datesOf(child);
  let found = await findNext();
  if (datesOf(found) !== dates && (await isOtherChild(task, lease, dates, found))) {
    while (datesOf(found) !== dates) found = await findNext();
    // The children of other dates remain for later calls to find.
    lease.releaseOccurrences(text, numbers.slice(0, -1));
  }
  checkTimes(lease, child, found);
  return found;
}

/** The dates that have no time. */
function datesOf(child: Texts): string {
  const dates = [...textsOf(child).matchAll(TIME)].flatMap(([text, day]) => (text === day ? text : []));
  return dates.sort().join(", ");
}

/** Fails the task if the content has a time that is neither the child's nor the current one. */
function checkTimes(lease: Lease, content: Texts, child: Texts): void {
  const stored = textsOf(child);
  for (const [time, day] of new Present(lease.started).masked(textsOf(content)).matchAll(TIME)) {
    if (time !== day && !stored.includes(time)) throw needsKey(child, time);
  }
}

/** Asks a user. The task fails inside a step, where it cannot wait, and without an answer. */
async function isOtherChild(
  task: Pick<Task, "requestApproval" | "useApproval">,
  lease: Lease,
  dates: string,
  child: Texts & { id: string },
): Promise<boolean> {
  if (!lease.parallel.enclosing().every((it) => it.yield)) throw lease.interrupt(needsKey(child, dates));
  // The action omits the new date, which may change again before the answer arrives.
  const earlier = datesOf(child);
  const others = new Present(lease.started).masked(dates).match(TIME);
  const day = others?.some((it) => !earlier.includes(it)) ? "another date" : "the current date";
  const action = `Create a child for ${day}, besides "${child.title}" (${child.id}) for ${earlier}`;
  const summary =
    `Is this the same child task? It now has the date ${dates.slice(0, 118)}, and an earlier ` +
    "attempt created it with another. Approve to get a child for each new date, or reject to " +
    "use the earlier one. The answer also applies if the date changes again.";
  const approval = await task.requestApproval(action, { key: `child ${child.id}`, summary, workspace: false });
  if (approval.decision === "reject") return false;
  if (approval.decision !== "approve") throw lease.interrupt(needsKey(child, dates));
  if (!approval.consumed_at) await task.useApproval(approval, action, { completes: true });
  return true;
}

function needsKey(child: Texts, time: string): TaskFailed {
  return new TaskFailed(
    `An earlier attempt created the child "${child.title}" with another time than ${time}. ` +
      "Give each child a key, and compute its times in a step.",
    { retryable: false },
  );
}
