import type { Schemas } from "@/api";

type Call = Schemas["CallActivity"];

/** An entry, or else a call that failed or is not stored. A command has its result. */
export interface Row {
  id: string;
  call: Call;
  entry?: Schemas["ActivityEntry"];
  result?: Row;
}

/** Gives each result to the first unanswered command with its key, in the latest call that has one. */
export function rowsOf(calls: readonly Call[]): Row[] {
  const rows: Row[] = [];
  for (const call of calls) {
    for (const [at, entry] of call.entries.entries()) {
      const row = { id: `${call.call_id}/${at}`, call, entry };
      const awaits = (it: Row) => it.entry?.kind === "command" && it.entry.key === entry.key && !it.result;
      const asking = entry.kind === "result" ? rows.findLast(awaits)?.call : undefined;
      const command = asking && rows.find((it) => it.call === asking && awaits(it));
      if (command) command.result = row;
      else rows.push(row);
    }
    const last = rows.at(-1);
    const repeatsLast = last !== undefined && !last.entry && last.call.error === call.error;
    if ((call.error !== null || !call.is_recorded) && !repeatsLast) rows.push({ id: call.call_id, call });
  }
  return rows;
}

/** Begins the runner's own lines in a log. It indents a command's line that begins like this. */
const NOTE_PREFIX = "devart: ";

/** The runner's lines between two model calls, about the checkout, the setup and the verification. */
export interface Notes {
  id: string;
  attempt: number;
  notes: string[];
}

/** Puts each of the runner's lines before the first call that began after it. */
export function withNotes(rows: readonly Row[], lines: readonly Schemas["LogLine"][]): (Row | Notes)[] {
  const all: (Row | Notes)[] = [];
  let next = 0;
  for (const { seq, attempt, message, logged_at } of lines) {
    if (!message.startsWith(NOTE_PREFIX) && !message.startsWith("[log truncated:")) continue;
    for (let row = rows[next]; row && Date.parse(row.call.created_at) < Date.parse(logged_at); row = rows[++next]) all.push(row);
    const [last, note] = [all.at(-1), message.replace(NOTE_PREFIX, "")];
    if (last && "notes" in last && last.attempt === attempt) last.notes.push(note);
    else all.push({ id: `line/${seq}`, attempt, notes: [note] });
  }
  return [...all, ...rows.slice(next)];
}
