import { Hand, Hourglass } from "lucide-react";
import type { ReactNode } from "react";
import type { Schemas } from "@/api/types";
import { cx } from "@/lib/cx";
import { type State, texts } from "@/texts/states";

/** How something stands. Each has a shape and a hue of its own, everywhere. */
export type { State };

const hues: Record<State, string> = {
  queued: "text-queued",
  working: "text-working",
  waiting: "text-waiting",
  person: "text-person",
  done: "text-done",
  failed: "text-failed",
  off: "text-off",
};

const line = { fill: "none", stroke: "currentColor", strokeWidth: 1.6 } as const;

const shapes: Record<State, ReactNode> = {
  queued: <circle cx="8" cy="8" r="5.7" {...line} />,
  working: (
    <>
      <circle cx="8" cy="8" r="5.7" {...line} />
      <path d="M8 4a4 4 0 0 1 0 8z" fill="currentColor" />
    </>
  ),
  waiting: <Hourglass width={16} height={16} strokeWidth={2.2} />,
  person: <Hand width={16} height={16} strokeWidth={2.2} />,
  done: (
    <>
      <circle cx="8" cy="8" r="6.5" fill="currentColor" />
      <path d="m5.2 8.2 2 2 3.7-4.2" fill="none" stroke="var(--surface)" strokeWidth="1.7" strokeLinecap="round" strokeLinejoin="round" />
    </>
  ),
  failed: (
    <path d="m4 4 8 8m0-8-8 8" fill="none" stroke="currentColor" strokeWidth="2.2" strokeLinecap="round" />
  ),
  off: <path d="M3.5 8h9" fill="none" stroke="currentColor" strokeWidth="2" strokeLinecap="round" />,
};

/** What a shape means, for where it stands beside something else and is not read aloud. */
export function markWord(state: State): string {
  return texts.marks[state];
}

interface MarkProps {
  state: State;
  /** Beside it; without one it is read aloud as what the shape means. */
  label?: ReactNode;
  title?: string;
  className?: string;
}

export function Mark({ state, label, title, className }: MarkProps) {
  const isAlone = label === undefined;
  const shape = (
    <svg
      viewBox="0 0 16 16"
      className={cx("size-4 shrink-0", hues[state], isAlone && className)}
      {...(isAlone ? { role: "img", "aria-label": title ?? texts.marks[state] } : { "aria-hidden": true })}
    >
      {isAlone && <title>{title ?? texts.marks[state]}</title>}
      {shapes[state]}
    </svg>
  );
  if (isAlone) return shape;
  return (
    <span className={cx("inline-flex min-w-0 items-center gap-2", className)} title={title}>
      {shape}
      <span className="min-w-0 truncate">{label}</span>
    </span>
  );
}

const tasks: Record<Schemas["TaskStatus"], State> = {
  BLOCKED: "waiting",
  AWAITING_APPROVAL: "person",
  SCHEDULED: "waiting",
  TODO: "queued",
  IN_PROGRESS: "working",
  WAITING: "waiting",
  DONE: "done",
  SKIPPED: "off",
  FAILED: "failed",
  CANCELLED: "off",
};

/** The mark of a task's status. */
export function taskMark(status: Schemas["TaskStatus"]): State {
  return tasks[status];
}

/** The status of a task in words. */
export function taskWord(status: Schemas["TaskStatus"]): string {
  return texts.tasks[status];
}
