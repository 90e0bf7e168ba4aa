import type { Schemas } from "@/api";
import type { texts } from "@/texts/assignments";
import { type Step, STEPS } from "@/ui/assignment-steps";
import { isFinished, obstacles } from "../task";

export type Assignment = Schemas["Assignment"];
export type Turn = Assignment["turns"][number];

/** Whether a retry would start it again. A run skips work that was declined or merged before, instead of cancelling it. */
export function canRetry(assignment: Assignment): boolean {
  return obstacles(assignment).retry === null || assignment.outcome === "declined" || assignment.outcome === "already_merged";
}

/** The steps to offer. Without a pull request, the page has "Cancel" in place of closing. */
export function stepsOf({ actions, pull_request }: Assignment): Step[] {
  return STEPS.filter((it) => actions[it].is_offered && (it !== "close" || pull_request !== null));
}

/** The turn that runs or waits. Later ones are queued behind it. */
export function currentTurn({ turns }: Assignment): Turn | undefined {
  return turns.find(({ status }) => !isFinished(status));
}

/** The turn whose diff waits for approval, or else the last one with a diff. */
export function turnWithDiff({ turns }: Assignment): Turn | undefined {
  return turns.find((it) => it.proposal_state === "pending") ?? turns.findLast((it) => it.proposal_id);
}

/** The proposal that waits for approval, which a message sends back. */
export function waitingProposal({ turns }: Assignment): string | null {
  return turns.find((it) => it.proposal_state === "pending")?.proposal_id ?? null;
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
