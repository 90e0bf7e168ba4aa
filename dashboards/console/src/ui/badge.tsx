import type { ReactNode } from "react";
import { cx } from "@/lib/cx";

const tones = {
  neutral: "bg-hover text-muted",
  amber: "bg-person-soft text-person",
  red: "bg-failed-soft text-failed",
  green: "bg-done-soft text-done",
  violet: "bg-waiting-soft text-waiting",
  blue: "bg-working-soft text-working",
};

interface BadgeProps {
  tone?: keyof typeof tones;
  title?: string;
  children: ReactNode;
}

export function Badge({ tone = "neutral", title, children }: BadgeProps) {
  return (
    <span
      title={title}
      className={cx(
        "inline-flex h-5 max-w-full shrink-0 items-center gap-1 truncate rounded px-2 text-xs whitespace-nowrap",
        tones[tone],
      )}
    >
      {children}
    </span>
  );
}
