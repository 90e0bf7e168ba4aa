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
