import { memo, useLayoutEffect, useRef, useState } from "react";
import { explain, type Schemas } from "@/api";
import { withoutColors } from "@/lib/colors";
import { formatExactTime } from "@/lib/format";
import { texts } from "@/texts/tasks";
import { Button, Callout, Copy, Skeleton } from "@/ui";
import type { Task } from "./task";
import { useTaskLog } from "./use-task-log";

type Line = Schemas["LogLine"];

const { logs: words } = texts;

const SHOWN_AT_FIRST = 1_000;
/** A reader this close to the end follows new lines. */
const NEAR_PX = 40;
const LEVEL_COLORS = { debug: "text-muted", info: "text-muted", warning: "text-person", error: "text-failed" };

const clock = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });

/** What the task's agents have logged, live. Give it the task's id as its key. */
export function Logs({ task }: { task: Task }) {
  const { lines, isTruncated, error } = useTaskLog(task);
  return (
    <div className="flex flex-col gap-2">
      {error && (
        <p role="status" className="text-sm text-muted">
          {explain(error)}
        </p>
      )}
      {!lines && !error && <Skeleton width="60%" />}
      {lines?.length === 0 && <p className="text-sm text-muted">{words.none}</p>}
      {lines && lines.length > 0 && <Lines lines={lines} />}
      {isTruncated && <Callout tone="person" title={words.truncated} />}
    </div>
  );
}

function Lines({ lines }: { lines: Line[] }) {
  const [showsAll, setShowsAll] = useState(false);
  const shown = showsAll ? lines : lines.slice(-SHOWN_AT_FIRST);
  const ref = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    const box = ref.current;
    if (box && isAtEnd.current) box.scrollTop = box.scrollHeight;
  }, [lines]);
  return (
    <>
      <div className="flex items-center justify-end gap-2">
        {shown.length < lines.length && (
          <Button kind="quiet" size="sm" onClick={() => setShowsAll(true)}>
            {words.earlier}
          </Button>
        )}
        <Copy text={lines.map(({ message }) => withoutColors(message)).join("\n")} />
      </div>
      <div
        ref={ref}
        role="log"
        aria-label={texts.tabs.logs}
        // It scrolls by keyboard.
        // eslint-disable-next-line jsx-a11y/no-noninteractive-tabindex
        tabIndex={0}
        className="scroll-slim max-h-96 overflow-auto rounded border px-3 py-2 font-mono text-xs leading-5"
        onScroll={({ currentTarget: { scrollTop, scrollHeight, clientHeight } }) => {
          isAtEnd.current = scrollHeight - scrollTop - clientHeight < NEAR_PX;
        }}
      >
        {shown.map((line, at) => (
          <Row key={line.seq} line={line} opensAttempt={line.attempt !== shown[at - 1]?.attempt} />
        ))}
      </div>
    </>
  );
}

const Row = memo(function Row({ line, opensAttempt }: { line: Line; opensAttempt: boolean }) {
  return (
    <>
      {opensAttempt && <p className="py-1 font-sans font-medium">{texts.attempt(line.attempt)}</p>}
      <div className="flex gap-3">
        <time dateTime={line.logged_at} title={formatExactTime(line.logged_at)} className="shrink-0 text-muted">
          {clock.format(Date.parse(line.logged_at))}
        </time>
        <span className={`w-14 shrink-0 ${LEVEL_COLORS[line.level]}`}>{line.level}</span>
        <span className="min-w-0 break-words whitespace-pre-wrap">{withoutColors(line.message)}</span>
      </div>
    </>
  );
});
