import { daysOf, type Period } from "@/lib/periods";
import { unitWords } from "@/lib/units";
import type { Usage } from "./types";

export interface Series {
  label: string;
  values: number[];
}

/** More services than so many are one series. */
const MOST_SERIES = 5;

/** What each service cost on each day: the dearest by themselves, the others together. */
export function seriesOf(usage: readonly Usage[], period: Period, others: string): Series[] {
  const days = new Map(daysOf(period).map((day, at) => [day, at]));
  const byService = new Map<string, Series>();
  for (const { day, service_id, service, spent_usd } of usage) {
    const at = days.get(day ?? "");
    if (at === undefined) continue;
    const id = service_id ?? "";
    const series = byService.get(id) ?? { label: service ?? others, values: emptyDays(days.size) };
    series.values[at] = (series.values[at] ?? 0) + spent_usd;
    byService.set(id, series);
  }
  const all = [...byService.values()].sort((one, other) => sum(other.values) - sum(one.values));
  if (all.length <= MOST_SERIES) return all;
  const rest = all.slice(MOST_SERIES - 1);
  const together = emptyDays(days.size).map((_, at) => sum(rest.map(({ values }) => values[at] ?? 0)));
  return [...all.slice(0, MOST_SERIES - 1), { label: others, values: together }];
}

const emptyDays = (count: number) => Array.from({ length: count }, () => 0);

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** By how much it grew: 0.5 is half as much again. Null: there was nothing to grow from. */
export function growth(now: number, earlier: number): number | null {
  return earlier > 0 ? now / earlier - 1 : null;
}

/** `1,200 input tokens, 300 output tokens`. */
export function usageText(usage: unknown, format: (value: number) => string): string {
  if (typeof usage !== "object" || usage === null) return "";
  return Object.entries(usage)
    .filter((entry): entry is [string, number] => typeof entry[1] === "number")
    .map(([unit, quantity]) => `${format(quantity)} ${unitWords(unit, quantity)}`)
    .join(", ");
}
