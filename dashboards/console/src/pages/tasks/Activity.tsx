import { useLayoutEffect, useMemo, useRef, useState } from "react";
import { EntityLink } from "@/app";
import { withoutColors } from "@/lib/colors";
import { spelledOut } from "@/lib/hidden";
import { texts as issues } from "@/texts/issues";
import { texts } from "@/texts/tasks";
import { Async, Button, Callout, Code, cx, Skeleton, Time } from "@/ui";
import { LongText } from "@/ui/message-list";
import { type Notes, type Row, rowsOf, withNotes } from "./activity-rows";
import type { Task } from "./task";
import { useActivity } from "./use-activity";
import { useTaskLog } from "./use-task-log";

const { activity: words } = issues;

const SHOWN_ROWS = 200;
const SHOWN_LINES = 8;
const COMMAND_CHARACTERS = 400;
/** A reader this close to the end follows new rows. */
const NEAR_PX = 40;
const FAILURE = /^the verification (failed|is flaky)|^verdict: | failed after |^the goal is broken|^\[log truncated/;

/** The agent's messages, and each of its commands with the result, between the runner's steps, live. Give it the task's id as its key. */
export function Activity({ task }: { task: Task }) {
  const query = useActivity(task);
  const { lines } = useTaskLog(task);
  const rows = useMemo(() => withNotes(rowsOf(query.data ?? []), lines ?? []), [query.data, lines]);
  const isRunning = task.status === "IN_PROGRESS";
  return (
    <Async query={query} skeleton={<Skeleton height={120} />}>
      {(calls) => (
        <div className="flex flex-col gap-2">
          {rows.length > 0 && <Rows rows={rows} isRunning={isRunning} />}
          {calls.length === 0 && <p className="text-sm text-muted">{isRunning || !(task.attempt || task.finished_at) ? words.notYet : words.none}</p>}
        </div>
      )}
    </Async>
  );
}

const attemptOf = (row: Row | Notes | undefined) => (row && "notes" in row ? row.attempt : (row?.call.attempt ?? null));

function Rows({ rows, isRunning }: { rows: (Row | Notes)[]; isRunning: boolean }) {
  const [from, setFrom] = useState(Math.max(rows.length - SHOWN_ROWS, 0));
  const ref = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    const box = ref.current;
    if (box && isAtEnd.current) box.scrollTop = box.scrollHeight;
  }, [rows]);
  const lastAsking = rows.filter((it) => "call" in it).findLast(({ entry }) => entry?.kind === "command")?.call;
  return (
    <div
      ref={ref}
      role="log"
      aria-label={words.title}
      // It scrolls by keyboard.
      // eslint-disable-next-line jsx-a11y/no-noninteractive-tabindex
      tabIndex={0}
      className="scroll-slim relative max-h-[55vh] overflow-y-auto rounded border bg-surface p-3 text-sm"
      onScroll={({ currentTarget: { scrollTop, scrollHeight, clientHeight } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < NEAR_PX;
      }}
    >
      {from > 0 && (
        <Button size="sm" className="mb-3" onClick={() => setFrom(Math.max(from - SHOWN_ROWS, 0))}>
          {words.earlier}
        </Button>
      )}
      <ol className="flex flex-col gap-3">
        {rows.slice(from).map((row, at) => {
          const attempt = attemptOf(row);
          const opensAttempt = attempt !== null && attempt !== (attemptOf(rows[from + at - 1]) ?? 1);
          return (
            <li key={row.id} className="flex flex-col gap-1">
              {opensAttempt && <p className="mb-1 border-b pb-1 text-xs font-medium">{texts.attempt(attempt)}</p>}
              {"notes" in row ? (
                <NotesView notes={row.notes} />
              ) : (
                <>
                  <RowView row={row} isPending={isRunning && row.call === lastAsking} />
                  <WholeText row={row} />
                </>
              )}
            </li>
          );
        })}
      </ol>
    </div>
  );
}

function NotesView({ notes }: { notes: string[] }) {
  return (
    <div className="border-l-2 pl-3 text-xs text-muted">
      <p className="font-medium">{words.runner}</p>
      {notes.map((note, at) => (
        <p key={at} className={cx("wrap-anywhere whitespace-pre-line", FAILURE.test(note) && "text-failed")}>
          {spelledOut(note)}
        </p>
      ))}
    </div>
  );
}

function RowView({ row, isPending }: { row: Row; isPending: boolean }) {
  const { call, entry, result } = row;
  if (!entry) {
    return call.error ? (
      <LongText text={`${words.failed}: ${call.error}`} most={COMMAND_CHARACTERS} className="text-failed" />
    ) : (
      <Callout tone="info" title={words.gap}>
        <p className="mb-2">{words.gapBody}</p>
        <Code wraps text={words.gapCommand} />
      </Callout>
    );
  }
  if (entry.kind === "message") return <LongText isMarkdown text={entry.text} />;
  if (entry.kind !== "command") {
    return (
      <details className="group">
        <summary className="cursor-pointer truncate rounded text-xs text-muted">
          {words[entry.kind]}
          <span className="group-open:hidden">: {entry.text.slice(0, 200)}</span>
        </summary>
        <LongText text={entry.text} most={Infinity} className="pt-1" />
      </details>
    );
  }
  return (
    <div className="overflow-hidden rounded border text-xs">
      <div className="flex flex-col gap-1 bg-sunken px-3 py-2">
        <div className="flex justify-between gap-3 text-muted">
          <EntityLink kind="call" id={call.call_id}>
            {spelledOut(entry.tool ?? "")}
          </EntityLink>
          <Time at={call.created_at} />
        </div>
        <LongText text={entry.text} most={COMMAND_CHARACTERS} className="font-mono font-medium" />
      </div>
      <div className="flex flex-col gap-1 border-t px-3 py-2">
        {result ? <Output row={result} /> : <p className="text-muted">{isPending ? words.pending : words.noResult}</p>}
      </div>
    </div>
  );
}

/** A long result shows its end first, where a test run has its verdict. */
function Output({ row }: { row: Row }) {
  const [showsAll, setShowsAll] = useState(false);
  const text = withoutColors(row.entry?.text ?? "").trimEnd();
  const lines = text.split("\n");
  const isCut = !showsAll && lines.length > SHOWN_LINES + 2;
  if (!text) return <p className="text-muted">{words.noOutput}</p>;
  return (
    <>
      {isCut && (
        <button type="button" className="self-start rounded text-accent-ink hover:underline" onClick={() => setShowsAll(true)}>
          {words.allLines(lines.length)}
        </button>
      )}
      <pre className="font-mono wrap-anywhere whitespace-pre-wrap">{isCut ? lines.slice(-SHOWN_LINES).join("\n") : text}</pre>
      {!isCut && <WholeText row={row} />}
    </>
  );
}

function WholeText({ row: { call, entry } }: { row: Row }) {
  if (!entry?.truncated) return null;
  return (
    <EntityLink kind="call" id={call.call_id} className="self-start text-xs text-accent-ink">
      {words.whole}
    </EntityLink>
  );
}
