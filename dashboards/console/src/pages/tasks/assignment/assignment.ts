import type { Schemas } from "@/api";
import type { texts } from "@/texts/assignments";
import type { State } from "@/ui";
import type { Step } from "@/ui/assignment-steps";
import { assignmentState, issueMark } from "@/ui/issue-state";
import { isFinished, obstacles } from "../task";

export type Assignment = Schemas["Assignment"];
export type Turn = Assignment["turns"][number];

export function markOf(assignment: Assignment, waitsForBudget = false): { state: State; label: string } {
  return issueMark(assignmentState({ ...assignment, waits_for_budget: waitsForBudget }));
}

/** Whether a retry would start it again. A run skips a declined assignment instead of cancelling it. */
export function canRetry(assignment: Assignment): boolean {
  return obstacles(assignment).retry === null || assignment.outcome === "declined";
}

/** The steps to offer. The database decides whether one is possible, and its dialog says why not. */
export function stepsOf({ pull_request, waiting, has_earlier_instructions, state }: Assignment): Step[] {
  const isOpen = pull_request?.state === "open";
  const offered: [Step, boolean][] = [
    ["redo", has_earlier_instructions && state !== "merged"],
    ["ready", waiting?.state === "draft"],
    ["update", waiting?.state === "conflict" || waiting?.state === "behind"],
    ["merge", isOpen && state === "in_review"],
    ["close", isOpen],
  ];
  return offered.filter(([, isOffered]) => isOffered).map(([step]) => step);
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
