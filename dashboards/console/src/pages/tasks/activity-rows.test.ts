import { expect, test } from "vitest";
import type { Schemas } from "@/api";
import { rowsOf } from "./activity-rows";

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

test("calls in a row that are not stored are one gap", () => {
  const rows = rowsOf([call(), call(), { ...call(), error: "Over budget" }, call(["message", "Done."])]);
  expect(rows.map(({ call, entry }) => entry?.text ?? call.error)).toEqual([null, "Over budget", "Done."]);
});
