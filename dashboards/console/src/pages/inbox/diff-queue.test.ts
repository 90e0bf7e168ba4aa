import { expect, test } from "vitest";
import type { CampaignRow } from "@/ui/campaign";
import { type Diff, groupOf, MOST_IN_GROUP, neighborsOf, waitingDiffs } from "./diff-queue";

const row = (id: string, same_change: string | null, has_waiting_diff = true) =>
  ({
    approval_id: id,
    proposal_id: id,
    repository: id,
    same_change,
    has_waiting_diff,
  }) as CampaignRow;
const rows = [
  row("a", "x"),
  row("b", null),
  row("money", null, false),
  row("c", "x"),
  row("d", null),
];
const diffs = waitingDiffs(rows, new Set());
const names = (some: readonly (Diff | undefined)[]) =>
  some.map((it) => it?.approvalId ?? "-").join("");

test("only diffs wait, and only until the user has voted", () => {
  expect(names(diffs)).toBe("abcd");
  expect(names(waitingDiffs(rows, new Set(["a", "d"])))).toBe("bc");
});

test("equal changes form a group, and diffs without a mark never do", () => {
  expect(names(groupOf(diffs, "c", false))).toBe("ca");
  expect(names(groupOf(diffs, "b", false))).toBe("b");
  expect(names(groupOf(diffs, "a", true))).toBe("a");
  expect(groupOf(diffs, "money", false)).toEqual([]);
});

test("a step leads to another group, and wraps around", () => {
  const around = (id: string, isApart = false) => {
    const { previous, next } = neighborsOf(diffs, groupOf(diffs, id, isApart), isApart);
    return names([previous, next]);
  };
  expect(["a", "b", "d", "gone"].map((id) => around(id))).toEqual(["db", "ad", "ba", "da"]);
  expect(around("b", true)).toBe("ac");
  expect(neighborsOf(diffs.slice(0, 1), diffs.slice(0, 1), false).next).toBeUndefined();
});

test("an equal change that is not shown comes next, however many there are", () => {
  const many = waitingDiffs(
    Array.from({ length: 60 }, (_, at) => row(String(at), "x")),
    new Set(),
  );
  const shown = groupOf(many, "0", false);
  expect(shown).toHaveLength(MOST_IN_GROUP);
  expect(neighborsOf(many, shown, false).next?.at).toBe(MOST_IN_GROUP);
});
