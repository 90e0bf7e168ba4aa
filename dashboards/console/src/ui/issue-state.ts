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
  paused: "person",
  screening: "working",
  publishing: "queued",
  on_branch: "person",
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
  trial: "working",
  in_merge_queue: "working",
  merging: "working",
};

/** The mark and the word for the state of an issue or an assignment. */
export function issueMark(state: string): { state: State; label: string } {
  return { state: MARKS[state] ?? "off", label: texts.states[state] ?? state };
}
