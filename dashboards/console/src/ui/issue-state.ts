import { texts } from "@/texts/issues";
import type { State } from "./mark";

const MARKS: Record<string, State> = {
  queued: "queued",
  working: "working",
  needs_approval: "person",
  in_review: "waiting",
  merged: "done",
  failed: "failed",
};

/** The mark and the word for the state of an issue or an assignment. */
export function issueMark(state: string): { state: State; label: string } {
  return { state: MARKS[state] ?? "off", label: texts.states[state] ?? state };
}
