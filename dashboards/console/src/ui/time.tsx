import { useSyncExternalStore } from "react";
import { cx } from "@/lib/cx";
import { formatCount, formatDuration, formatExactTime, formatTime } from "@/lib/format";
import { texts } from "@/texts/ui";
import { Tooltip } from "./tooltip";

/** One clock for all of a page's times. */
function clock(periodMs: number) {
  const watchers = new Set<() => void>();
  let now = Date.now();
  let timer: ReturnType<typeof setInterval> | undefined;
  const tick = () => {
    now = Date.now();
    for (const watcher of watchers) watcher();
  };
  return {
    now: () => now,
    watch: (watcher: () => void) => {
      if (watchers.size === 0) {
        now = Date.now();
        timer = setInterval(tick, periodMs);
      }
      watchers.add(watcher);
      return () => {
        watchers.delete(watcher);
        if (watchers.size === 0) clearInterval(timer);
      };
    },
  };
}

const slow = clock(5_000);
const quick = clock(1_000);
const still = { now: () => 0, watch: () => () => undefined };

/** The time, again each second (or five). */
export function useNow(isQuick = true, isRunning = true): number {
  const source = isRunning ? (isQuick ? quick : slow) : still;
  return useSyncExternalStore(source.watch, source.now) || Date.now();
}

interface TimeProps {
  at: string | number | null | undefined;
  className?: string;
}

/** How long ago or until; the exact time on hover. */
export function Time({ at, className }: TimeProps) {
  const now = useNow(false);
  const text = formatTime(at, Math.max(now, Date.now() - 5_000));
  // Also one that is no time: a bad value must not take the page with it.
  if (at === null || at === undefined || Number.isNaN(moment(at))) {
    return <span className="text-faint">{text}</span>;
  }
  return (
    <Tooltip text={formatExactTime(at)}>
      <time
        dateTime={new Date(at).toISOString()}
        className={cx("tabular whitespace-nowrap", className)}
      >
        {text}
      </time>
    </Tooltip>
  );
}

/** When a forecast expects something. It knows the hour, no more. */
export function ForecastTime({ at, className }: TimeProps) {
  const now = useNow(false);
  if (typeof at !== "string" || moment(at) - now > 3_600_000) return <Time at={at} className={className} />;
  return <span className={cx("whitespace-nowrap", className)}>{texts.withinHour}</span>;
}

interface DurationProps {
  from: string | number | null | undefined;
  /** Left out: it lasts, and runs on. */
  to?: string | number | null;
}

export function Duration({ from, to }: DurationProps) {
  const isRunning = from !== null && from !== undefined && (to === null || to === undefined);
  const now = useNow(true, isRunning);
  if (from === null || from === undefined) return <span className="text-faint">–</span>;
  const end = to === null || to === undefined ? now : moment(to);
  return (
    <span className="tabular whitespace-nowrap">{formatDuration(end - moment(from))}</span>
  );
}

export function moment(at: string | number): number {
  return typeof at === "number" ? at : Date.parse(at);
}

export function Count({ value }: { value: number | null | undefined }) {
  return <span className="tabular">{formatCount(value)}</span>;
}
