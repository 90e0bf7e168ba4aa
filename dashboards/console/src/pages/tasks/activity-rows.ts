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
