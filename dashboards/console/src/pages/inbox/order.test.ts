import { expect, test } from "vitest";
import type { InboxItem } from "@/ui/waiting";
import { byDay, endsSoon, laterTimes, nextOf } from "./order";

const now = new Date(2026, 11, 23, 12).getTime();

function item(id: string, hoursAgo: number | null, cost_usd: number | null = null): InboxItem {
  const since = hoursAgo === null ? null : new Date(now - hoursAgo * 3_600_000).toISOString();
  return { id, kind: "task", since, cost_usd, decisions: [], votes: 0, lacks_approvers: false };
}

test("the oldest day comes first, and of a day the most costly", () => {
  const days = byDay([item("new", 1), item("dear", 2, 9), item("old", 50, 1), item("undated", null)], now);
  expect(days.map((day) => day.items.map((it) => it.id))).toEqual([["old"], ["dear", "new", "undated"]]);
});

test("after a decision the next opens, at the end the one before", () => {
  const ids = ["a", "b", "c"];
  expect(nextOf(ids, "a", new Set())).toBe("b");
  expect(nextOf(ids, "a", new Set(["b"]))).toBe("c");
  expect(nextOf(ids, "c", new Set(["b"]))).toBe("a");
  expect(nextOf(ids, "c", new Set(["a", "b"]))).toBeNull();
  expect(nextOf([], "c", new Set())).toBeNull();
});

test("what ends soon comes before all days", () => {
  const at = (hours: number) => new Date(now + hours * 3_600_000).toISOString();
  const ending = { ...item("ending", 1), approval: { expires_at: at(2) } as InboxItem["approval"] };
  expect(byDay([item("old", 50), ending], now).map((day) => day.items[0]?.id)).toEqual(["ending", "old"]);
  expect(endsSoon(at(30), now)).toBe(false);
  expect(endsSoon(null, now)).toBe(false);
});

test("what is put off comes back in a morning", () => {
  const names = (date: Date) => laterTimes(date).map((time) => time.name);
  const wednesday = laterTimes(new Date(2026, 11, 23, 17));
  expect(wednesday.map((time) => time.at.getDate())).toEqual([23, 24, 28, 30]);
  expect(names(new Date(2026, 11, 27, 17))).toEqual(["hour", "tomorrow", "week"]);
});
