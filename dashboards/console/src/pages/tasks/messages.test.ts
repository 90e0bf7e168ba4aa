import { expect, test } from "vitest";
import { told } from "./messages";

const sent = { at: "2026-01-01T00:00:00Z", state: "sent" };

test("each message says what it tells, whoever reads it", () => {
  const invitation = { ...sent, bridge: "rabbitmq", kind: "invite", payload: { attempt: 2 } };
  expect(told(invitation)).toEqual({ state: "queued", title: "Agents notified of attempt 2" });

  const question = { ...sent, bridge: "telegram", kind: "approval_requested", payload: { subject: "task" } };
  expect(told(question).title).toBe("Approval requested");

  const said = { what: "review", kind: "", outcome: "APPROVE", title: null, body: "Fine", comments: 0, ...sent };
  expect(told({ ...sent, bridge: "github", kind: "review", payload: said })).toEqual({
    state: "done",
    title: "Review: approved",
    more: "Fine",
  });
});
