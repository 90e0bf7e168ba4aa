import type { InboxItem } from "@/ui/waiting";

/** What has waited since the same day. */
export interface Day {
  /** Its beginning, where the reader is; null: whatever the day, it ends soon. */
  at: number | null;
  items: InboxItem[];
}

/**
 * First what is lost when nobody decides soon. Then the oldest day; of a day what costs the most, and then
 * the oldest.
 */
export function byDay(items: readonly InboxItem[], now = Date.now()): Day[] {
  const days = new Map<number | null, InboxItem[]>();
  for (const item of items) {
    const isEnding = endsSoon((item.approval ?? item.question)?.expires_at, now);
    const at = isEnding ? null : new Date(item.since ?? now).setHours(0, 0, 0, 0);
    const day = days.get(at);
    if (day) day.push(item);
    else days.set(at, [item]);
  }
  return [...days]
    .sort(([one], [other]) => (one ?? 0) - (other ?? 0))
    .map(([at, some]) => ({ at, items: some.sort(compare) }));
}

function compare(one: InboxItem, other: InboxItem): number {
  const money = (other.cost_usd ?? 0) - (one.cost_usd ?? 0);
  return money || Date.parse(one.since ?? "") - Date.parse(other.since ?? "") || 0;
}

/** What opens once `id` is decided: the next that is not, else the nearest before it. */
export function nextOf(ids: readonly string[], id: string, decided: ReadonlySet<string>): string | null {
  const at = Math.max(ids.indexOf(id), 0);
  const isOpen = (it: string) => it !== id && !decided.has(it);
  return ids.slice(at).find(isOpen) ?? ids.slice(0, at).reverse().find(isOpen) ?? null;
}

const HOUR_MS = 3_600_000;

/** Whether an answer has to come within hours. */
export function endsSoon(ends: string | null | undefined, now: number): boolean {
  return !!ends && Date.parse(ends) - now < 3 * HOUR_MS;
}

/** When something that is put off comes back. */
export function laterTimes(now: Date): { name: "hour" | "tomorrow" | "monday" | "week"; at: Date }[] {
  const morning = (days: number) => {
    const at = new Date(now);
    at.setDate(at.getDate() + days);
    at.setHours(9, 0, 0, 0);
    return at;
  };
  const toMonday = (8 - now.getDay()) % 7 || 7;
  return [
    { name: "hour", at: new Date(now.getTime() + HOUR_MS) },
    { name: "tomorrow", at: morning(1) },
    // On a Sunday, tomorrow is Monday.
    ...(toMonday === 1 ? [] : [{ name: "monday" as const, at: morning(toMonday) }]),
    { name: "week", at: morning(7) },
  ];
}
