import { expect, test } from "vitest";
import { type Assignment, canRetry, effectOfMessage, isActive, type Turn, turnWithDiff } from "./assignment";

const assignment = (changes: Partial<Assignment>, ...turns: Partial<Turn>[]) =>
  ({ status: "WAITING", state: "working", outcome: null, pull_request: null, can_continue: true, turns, ...changes }) as Assignment;

const returned = { task_id: "returned", status: "CANCELLED", proposal_id: "1", proposal_state: "returned" } as const;
const pending = { task_id: "pending", status: "AWAITING_APPROVAL", proposal_id: "2", proposal_state: "pending" } as const;
const running = { task_id: "running", status: "IN_PROGRESS", proposal_id: null } as const;

test("of the skipped assignments, only a declined or a merged one can be retried", () => {
  expect(canRetry(assignment({ status: "SKIPPED", outcome: "declined" }))).toBe(true);
  expect(canRetry(assignment({ status: "SKIPPED", outcome: "already_open" }))).toBe(false);
  expect(canRetry(assignment({ status: "SKIPPED", outcome: "already_merged" }))).toBe(true);
  expect(canRetry(assignment({ status: "FAILED" }))).toBe(true);
  expect(canRetry(assignment({}))).toBe(false);
});

test("the diff stays while the next turn runs, until that has its own", () => {
  expect(turnWithDiff(assignment({}, running))).toBeUndefined();
  expect(turnWithDiff(assignment({}, returned, running))?.task_id).toBe("returned");
  expect(turnWithDiff(assignment({}, returned, pending))?.task_id).toBe("pending");
});

test("the box says what a message will do", () => {
  expect(effectOfMessage(assignment({}, returned))).toBe("next");
  expect(effectOfMessage(assignment({}, returned, running))).toBe("queued");
  expect(effectOfMessage(assignment({}, pending))).toBe("pending");
  expect(effectOfMessage(assignment({ status: "DONE", outcome: "replied" }))).toBe("replied");
  expect(effectOfMessage(assignment({ can_continue: false }, pending))).toBe("ended");
});

test("a cancelled assignment is followed while its pull request is open", () => {
  const pull = (state: "open" | "closed") => ({ status: "CANCELLED", pull_request: { number: 1, url: "", state } }) as const;
  expect(isActive(assignment(pull("open")))).toBe(true);
  expect(isActive(assignment(pull("closed"), returned))).toBe(false);
});
