export const periodIds = ["today", "yesterday", "7d", "30d", "90d", "month", "last-month"] as const;
export type PeriodId = (typeof periodIds)[number];

/** Days of UTC, both included. */
export interface Period {
  since: string;
  until: string;
}

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const dayOf = (moment: number) => new Date(moment).toISOString().slice(0, 10);

/** The most days in a custom period. */
export const MOST_DAYS = 366;

/** The days that a preset means at a moment. */
export function periodOf(id: PeriodId, now: number): Period {
  const today = new Date(now);
  const [year, month] = [today.getUTCFullYear(), today.getUTCMonth()];
  switch (id) {
    case "today":
      return { since: dayOf(now), until: dayOf(now) };
    case "yesterday":
      return { since: dayOf(now - DAY), until: dayOf(now - DAY) };
    case "month":
      return { since: dayOf(Date.UTC(year, month, 1)), until: dayOf(now) };
    case "last-month":
      return { since: dayOf(Date.UTC(year, month - 1, 1)), until: dayOf(Date.UTC(year, month, 0)) };
    default:
      return { since: dayOf(now - (Number.parseInt(id) - 1) * DAY), until: dayOf(now) };
  }
}

/** A period as the URL has it: a preset, or `2026-03-01..2026-03-07`. Null if the text is neither. */
export function parsePeriod(text: string, now: number): Period | null {
  const preset = periodIds.find((id) => id === text);
  if (preset) return periodOf(preset, now);
  const [, since = "", until = ""] = /^(2\d{3}-\d\d-\d\d)\.\.(2\d{3}-\d\d-\d\d)$/.exec(text) ?? [];
  const days = (Date.parse(until) - Date.parse(since)) / DAY + 1;
  return days >= 1 && days <= MOST_DAYS ? { since, until } : null;
}

export function periodText({ since, until }: Period): string {
  return `${since}..${until}`;
}

/** One hour of UTC as the URL has it: `2026-03-01T14`. */
export function hourText(moment: number): string {
  return new Date(moment).toISOString().slice(0, 13);
}

/** The timestamps that bound a period or an hour; `until` is exclusive. Null if the text is neither. */
export function parseRange(text: string, now: number): { since: string; until: string } | null {
  const period = parsePeriod(text, now);
  const since = Date.parse(period ? period.since : /^2[\d-]{9}T\d\d$/.test(text) ? `${text}:00Z` : "");
  if (Number.isNaN(since)) return null;
  const until = period ? Date.parse(period.until) + DAY : since + HOUR;
  return { since: new Date(since).toISOString(), until: new Date(until).toISOString() };
}

/** Each day of a period. */
export function daysOf({ since, until }: Period): string[] {
  const first = Date.parse(since);
  const count = Math.round((Date.parse(until) - first) / DAY) + 1;
  return Array.from({ length: count }, (_, at) => dayOf(first + at * DAY));
}

/** As many days, right before. */
export function before(period: Period): Period {
  const length = daysOf(period).length * DAY;
  const earlier = (day: string, by: number) => dayOf(Date.parse(day) - by);
  return { since: earlier(period.since, length), until: earlier(period.since, DAY) };
}
