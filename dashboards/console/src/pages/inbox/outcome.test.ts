import { expect, test } from "vitest";
import type { InboxItem } from "@/ui/waiting";
import { outcomeOf } from "./outcome";

const approval = { subject: "command", quorum: 1 } as InboxItem["approval"];
const item: InboxItem = { id: "1", kind: "approval", approval, decisions: ["approve"], votes: 0, lacks_approvers: false };

test("what people approved of their own is marked", () => {
  const approved = (is_own_request: boolean) =>
    outcomeOf({ item, wish: "yes" }, { status: "APPROVED", quorum: 1, is_own_request });
  expect(approved(false)).toBe("Approved");
  expect(approved(true)).toBe("Approved (self-approved)");
});

test("a repeat is not reported as allowed before it has its quorum", () => {
  expect(outcomeOf({ item, wish: "run_again" }, { status: "PENDING", quorum: 2 })).toBe("1 of 2 approvals");
  expect(outcomeOf({ item, wish: "run_again" }, { status: "APPROVED", quorum: 1 })).toBe("Allowed to run again");
});

test("other work is not reported as decided before it has its quorum", () => {
  expect(outcomeOf({ item, wish: "other_work" }, { status: "PENDING", quorum: 2 })).toBe("1 of 2 approvals");
  expect(outcomeOf({ item, wish: "other_work" }, { status: "APPROVED", quorum: 1 })).toBe("Other work");
});

test("a stopped task is not reported as rejected", () => {
  expect(outcomeOf({ item, wish: "stop" }, { status: "REJECTED", quorum: 2 })).toBe("Task stopped");
});
