import type { Schemas } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/inbox";
import type { Difference } from "@/ui/waiting";

/** One entry for each recorded call and kind of difference, with all its fields. */
export function grouped(differences: readonly Difference[]): (Difference & { fields: string[] })[] {
  const groups = new Map<string, Difference & { fields: string[] }>();
  for (const difference of differences) {
    const id = `${difference.kind} ${difference.call_id}`;
    const group = groups.get(id) ?? { ...difference, fields: [] };
    if (difference.field !== undefined) group.fields.push(difference.field);
    groups.set(id, group);
  }
  return [...groups.values()];
}

export function inWords({ kind, changes, tool = "" }: Difference): string {
  if (kind === "claimed") return texts.differences.claimed;
  return spelledOut(kind === "request" ? texts.differences.request(changes) : texts.differences[kind](tool));
}

/** Standing approvals answer only a question that is all about fields. A * in a name would match other actions. */
export function grantableFields(differences: readonly Difference[]): string[] {
  if (differences.some(({ kind }) => kind !== "field")) return [];
  return [...new Set(differences.flatMap(({ field }) => field ?? []))].filter((name) => !name.includes("*"));
}

/** The ids of the `once` calls that ran, or may have. Given newest first, and returned oldest first. */
export function onceRuns(calls: readonly Schemas["ToolCall"][]): string[] {
  return calls
    .filter((it) => it.effect === "once" && !it.replayed && !["waiting", "rejected", "refused"].includes(it.outcome))
    .map(({ id }) => id)
    .reverse();
}
