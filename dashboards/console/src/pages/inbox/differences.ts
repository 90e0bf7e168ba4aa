import type { Schemas } from "@/api";

/** One way in which an attempt differs from the earlier ones. */
export interface Difference {
  kind: string;
  field?: string;
}

/** Standing approvals answer only a question that is all about fields. A * in a name would match other actions. */
export function grantableFields(differences: readonly Difference[]): string[] {
  if (differences.some(({ kind }) => kind !== "field")) return [];
  return [...new Set(differences.flatMap(({ field }) => field ?? []))].filter((name) => !name.includes("*"));
}

/** The ids of the runs that a call may repeat, ordered so that EarlierCalls shows the most similar one first. */
export function repeatedCalls({ detail }: Pick<Schemas["Approval"], "detail">): string[] {
  const { repeats = [], closest } = (detail ?? {}) as { repeats?: string[]; closest?: string };
  return repeats.toSorted((one, other) => Number(one === closest) - Number(other === closest));
}
