import type { Schemas } from "@/api";

/** A missed replay, a changed request, a question about a change, or a denial. */
export type ReplayNote = Pick<Schemas["ReplayChange"], "attempt" | "explanation"> & Partial<Schemas["ReplayChange"]>;

/**
 * The notes that no listed call shows, by the span of their attempt: questions, and calls that are too old to be
 * listed. If the attempt is too old as well, the first span has the note.
 */
export function notesBySpan(
  notes: readonly ReplayNote[],
  phases: readonly Pick<Schemas["Phase"], "id" | "status" | "attempt">[],
  calls: readonly { id: string }[],
): Map<string, ReplayNote[]> {
  const bySpan = new Map<string, ReplayNote[]>();
  for (const note of notes) {
    if (calls.some(({ id }) => id === note.call_id)) continue;
    const phase = phases.find((it) => it.status === "IN_PROGRESS" && it.attempt === note.attempt) ?? phases[0];
    const id = `phase:${phase?.id ?? ""}`;
    bySpan.set(id, [...(bySpan.get(id) ?? []), note]);
  }
  return bySpan;
}
