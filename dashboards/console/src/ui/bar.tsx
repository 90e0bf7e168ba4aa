import type { CSSProperties, ReactNode } from "react";
import { cx } from "@/lib/cx";

interface BarProps {
  className?: string;
  children: ReactNode;
}

/** What is measured against a whole, as money is everywhere: its parts beside each other, the rest empty. */
export function Bar({ className, children }: BarProps) {
  return (
    <span
      className={cx("relative flex h-2 overflow-hidden rounded bg-sunken ring-1 ring-line ring-inset", className)}
    >
      {children}
    </span>
  );
}

/** The width of a part of it. */
export function partOf(part: number, whole: number): CSSProperties {
  return { width: `${whole > 0 ? (Math.max(0, part) / whole) * 100 : 0}%` };
}

interface LimitBarProps {
  used: number;
  held: number;
  /** Null: there is no limit. */
  limit: number | null;
  isRed: boolean;
  /** What it shows, read aloud. */
  label: string;
}

/** Used is solid, held is hatched, left is empty. A line marks a limit that is exceeded. */
export function LimitBar({ used, held, limit, isRed, label }: LimitBarProps) {
  const whole = Math.max(limit ?? 0, used + held);
  return (
    <div role="img" className="w-full" aria-label={label}>
      <Bar>
        <span
          // Without a limit a full bar means nothing, and looks so.
          className={isRed ? "bg-failed" : limit === null ? "bg-line-strong" : "bg-accent"}
          style={partOf(used, whole)}
        />
        <span className={cx("hatched", isRed ? "text-failed" : "text-accent-ink")} style={partOf(held, whole)} />
        {limit !== null && used + held > limit && (
          <span className="absolute inset-y-0 left-0 border-r-2 border-ink" style={partOf(limit, whole)} />
        )}
      </Bar>
    </div>
  );
}
