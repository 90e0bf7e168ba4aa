import { expect, test } from "vitest";
import { notesBySpan } from "./replay-notes";

test("a note is at its call, or else at its attempt, or else at the first span", () => {
  const phases = [
    { id: 7, status: "TODO", attempt: 2 },
    { id: 8, status: "IN_PROGRESS", attempt: 3 },
  ] as const;
  const listed = { attempt: 3, explanation: "", call_id: "listed" };
  const unlisted = { ...listed, call_id: "old" };
  const question = { attempt: 3, explanation: "", call_id: null, approval_id: "1" };
  const early = { ...question, attempt: 2 };
  expect([...notesBySpan([listed, unlisted, question, early], phases, [{ id: "listed" }])]).toEqual([
    ["phase:8", [unlisted, question]],
    ["phase:7", [early]],
  ]);
});
