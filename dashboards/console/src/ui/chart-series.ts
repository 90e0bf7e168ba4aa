import type { State } from "./mark";

export interface Series {
  label: string;
  /** One for each time; null leaves a gap. */
  values: readonly (number | null)[];
  /** A state's hue; left out: one of those that mean nothing, the accent first. */
  tone?: State;
}

export interface TimeChartProps {
  /** ISO or milliseconds, oldest first. */
  times: readonly (string | number)[];
  series: readonly Series[];
  kind?: "line" | "area" | "bars";
  /** On top of each other. */
  stacked?: boolean;
  format?: (value: number) => string;
  height?: number;
  /** What it shows, read aloud and above the table. */
  label: string;
  /** The page that shows what is behind the values at this index. */
  link?: (at: number) => { to: string; search: Record<string, string> };
}

/** So many series without a state can be told apart. */
const HUES = 5;

/** The CSS variable of a series' colour. */
export function hueOf(series: Series, at: number): string {
  const { tone } = series;
  if (tone === undefined) return `--series-${(at % HUES) + 1}`;
  return tone === "off" ? "--faint" : `--${tone}`;
}
