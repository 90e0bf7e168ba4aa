import type { Schemas } from "@/api/types";
import { texts } from "@/texts/issues";
import type { State } from "./mark";

const MARKS: Record<string, State> = {
  queued: "queued",
  working: "working",
  needs_approval: "person",
  needs_budget: "person",
  in_review: "waiting",
  merged: "done",
  failed: "failed",
  not_needed: "done",
  needed: "queued",
  replied: "done",
  needs_attention: "person",
  waiting: "waiting",
  screening: "working",
  publishing: "queued",
  draft: "person",
  checks_running: "working",
  checks_failed: "failed",
  checks_unreadable: "person",
  conflict: "person",
  behind: "person",
  review_required: "waiting",
  changes_requested: "waiting",
  changed_by_user: "waiting",
  blocked: "waiting",
  ready: "person",
  in_merge_queue: "working",
  merging: "working",
};

/** The mark and the word for the state of an issue or an assignment. */
export function issueMark(state: string): { state: State; label: string } {
  return { state: MARKS[state] ?? "off", label: texts.states[state] ?? state };
}

type Assignment = Pick<Schemas["Assignment"], "status" | "state" | "outcome" | "needs_attention" | "waiting"> & { waits_for_budget?: boolean };

/** An assignment's own state. `state` is its conversation's, which can go on after it has ended. */
export function assignmentState({ status, state, outcome, needs_attention, waiting, waits_for_budget }: Assignment): string {
  if (outcome) return outcome;
  if (status === "FAILED") return "failed";
  if (["DONE", "SKIPPED", "CANCELLED"].includes(status)) return "cancelled";
  if (needs_attention) return "needs_attention";
  if (waits_for_budget) return "needs_budget";
  if (status === "BLOCKED") return waiting?.state ?? "waiting";
  return status === "AWAITING_APPROVAL" ? "needs_approval" : (waiting?.state ?? state);
}
