import type { Schemas } from "@/api";
import { texts } from "@/texts/assignments";
import type { State } from "@/ui";
import { issueMark } from "@/ui/issue-state";
import { isFinished } from "../task";

export type Assignment = Schemas["Assignment"];
export type Turn = Assignment["turns"][number];

/** `state` is the conversation's, which can go on after the assignment has ended. */
export function markOf({ status, state, outcome, needs_attention }: Assignment): { state: State; label: string } {
  if (outcome === "replied") return { state: "done", label: texts.states.replied };
  if (outcome === "declined") return { state: "off", label: texts.states.declined };
  if (outcome === "merged") return issueMark("merged");
  if (isFinished(status)) return issueMark(status === "FAILED" ? "failed" : "cancelled");
  if (needs_attention) return { state: "person", label: texts.attention };
  if (status === "BLOCKED") return { state: "waiting", label: texts.states.waiting };
  return issueMark(status === "AWAITING_APPROVAL" ? "needs_approval" : state);
}

/** The turn that runs or waits. Later ones are queued behind it. */
export function currentTurn({ turns }: Assignment): Turn | undefined {
  return turns.find(({ status }) => !isFinished(status));
}

/** The turn whose diff waits for approval, or else the last one with a diff. */
export function turnWithDiff({ turns }: Assignment): Turn | undefined {
  return turns.find((it) => it.proposal_state === "pending") ?? turns.findLast((it) => it.proposal_id);
}

/** Whether its page can change without a user's action there. */
export function isActive(assignment: Assignment): boolean {
  return !isFinished(assignment.status) || currentTurn(assignment) !== undefined || assignment.pull_request?.state === "open";
}

/** What sending a message would do. */
export function effectOfMessage(assignment: Assignment): keyof typeof texts.hints {
  if (!assignment.can_continue) return "ended";
  if (assignment.outcome === "replied") return "replied";
  const turn = currentTurn(assignment);
  if (!turn) return "next";
  return turn.proposal_state === "pending" ? "pending" : "queued";
}
