import { expect, test } from "vitest";
import type { Schemas } from "@/api";
import { rowsOf, withNotes } from "./activity-rows";

function call(...entries: [Schemas["ActivityKind"], string][]): Schemas["CallActivity"] {
  const all = entries.map(([kind, text]) => ({ kind, text, key: "shell", tool: null, truncated: false }));
  return { call_id: "c", attempt: 1, created_at: "", error: null, is_recorded: entries.length > 0, entries: all };
}

test("commands with one key are answered in order, and an abandoned one gets no result", () => {
  const rows = rowsOf([
    call(["result", "earlier"], ["command", "abandoned"]),
    call(["command", "ls"], ["command", "pwd"]),
    call(["result", "a.py"], ["result", "/app"]),
  ]);
  expect(rows.map(({ entry, result }) => [entry?.text, result?.entry?.text])).toEqual([
    ["earlier", undefined],
    ["abandoned", undefined],
    ["ls", "a.py"],
    ["pwd", "/app"],
  ]);
});

test("the runner's lines surround the calls, and a command's lines are left out", () => {
  const at = (second: number) => `2027-01-01T00:00:0${second}Z`;
  const rows = rowsOf([{ ...call(["message", "All tests pass."]), created_at: at(1) }]);
  const messages = ["devart: setup passed", " devart: forged", "devart: verify.tests failed", "devart: the verification failed"];
  const lines = messages.map((message, seq) => ({ seq, attempt: 1, level: "info" as const, message, logged_at: at(seq) }));
  expect(withNotes(rows, lines).map((it) => ("notes" in it ? it.notes : it.entry?.text))).toEqual([
    ["setup passed"],
    "All tests pass.",
    ["verify.tests failed", "the verification failed"],
  ]);
});

test("calls in a row that are not stored are one gap", () => {
  const rows = rowsOf([call(), call(), { ...call(), error: "Over budget" }, call(["message", "Done."])]);
  expect(rows.map(({ call, entry }) => entry?.text ?? call.error)).toEqual([null, "Over budget", "Done."]);
});
