import { ChevronRight } from "lucide-react";
import { type ReactNode, useState } from "react";
import { cx } from "@/lib/cx";
import { formatDuration, formatExactTime } from "@/lib/format";
import { texts } from "@/texts/ui";
import { Mark, markWord, type State } from "./mark";
import { Cost, Money } from "./money";
import { Parts } from "./parts";
import { moment, useNow } from "./time";
import { Tooltip } from "./tooltip";

/** Something that took its time. */
export interface Span {
  id: string;
  label: ReactNode;
  start: string | number;
  /** Null: it lasts. */
  end: string | number | null;
  state: State;
  /** How far it is moved in, below what it belongs to. */
  depth?: number;
  /** What it has cost. */
  cost?: number | null;
  /** The cost is a whole hold, because the real cost is unknown. */
  presumed?: boolean;
  /** Set aside for it. */
  held?: number | null;
  /** Shown below its row until the detail is unfolded. */
  note?: ReactNode;
  /** Unfolded by a click. */
  detail?: ReactNode;
  /** Of a row that stands for others: whether they follow it. A click calls `onOpen`. */
  isExpanded?: boolean;
}

interface WaterfallProps {
  spans: readonly Span[];
  label?: string;
  /** What has no detail to unfold is opened by a click. */
  onOpen?: (id: string) => void;
}

const bars: Record<State, string> = {
  queued: "bg-queued/45",
  working: "bg-working",
  waiting: "bg-waiting/60",
  person: "bg-person/70",
  done: "bg-done",
  failed: "bg-failed",
  off: "bg-off/45",
};

const TICKS = 4;

/** What happened when, on one time axis. */
export function Waterfall({ spans, label, onOpen }: WaterfallProps) {
  const isRunning = spans.some((span) => span.end === null);
  const now = useNow(true, isRunning);
  const [unfolded, setUnfolded] = useState<ReadonlySet<string>>(new Set());
  const endOf = (span: Span) => (span.end === null ? now : moment(span.end));
  const begin = Math.min(...spans.map((span) => moment(span.start)));
  const whole = Math.max(...spans.map(endOf), begin + 1) - begin;
  const place = (at: number) => ((at - begin) / whole) * 100;
  if (spans.length === 0) return null;

  function toggle({ id, detail }: Span) {
    if (detail === undefined) return onOpen?.(id);
    const next = new Set(unfolded);
    if (!next.delete(id)) next.add(id);
    setUnfolded(next);
  }

  return (
    <div role="list" aria-label={label ?? texts.timeline} className="@container text-sm">
      <div aria-hidden className="tabular mr-18 ml-[38%] flex justify-between gap-2 pb-1 text-xs whitespace-nowrap text-muted @md:mr-36 @2xl:mr-40">
        {Array.from({ length: TICKS + 1 }, (_, at) => (
          <span key={at} className={cx(at % 2 === 1 && "hidden @2xl:inline")}>
            {at === 0 ? "0" : formatDuration((whole / TICKS) * at)}
          </span>
        ))}
      </div>
      <Parts rows={spans} height={32}>
        {(span) => {
          const start = moment(span.start);
          const length = endOf(span) - start;
          const canOpen = onOpen !== undefined || span.detail !== undefined;
          const isOpen = unfolded.has(span.id);
          const isExpanded = span.detail === undefined ? span.isExpanded : isOpen;
          const row = (
            <>
              <span
                className="relative flex w-[38%] min-w-0 shrink-0 items-center gap-2 pr-3"
                style={{ paddingLeft: (span.depth ?? 0) * 16 }}
              >
                {isExpanded !== undefined && (
                  <ChevronRight
                    aria-hidden
                    className={cx(
                      "size-3 shrink-0 text-muted transition-transform",
                      // It sits in the indentation, so that the marks of one depth line up.
                      !!span.depth && "-mr-1 -ml-4",
                      isExpanded && "rotate-90",
                    )}
                  />
                )}
                <Mark state={span.state} label={span.label} />
                <span className="sr-only">{markWord(span.state)}</span>
              </span>
              <Tooltip text={`${formatExactTime(start)}, ${formatDuration(length)}`}>
                <span className="relative flex h-full min-w-0 grow items-center">
                  <span
                    className={cx("absolute h-2 min-w-1 rounded", bars[span.state])}
                    style={{ left: `min(${place(start)}%, 100% - 4px)`, width: `${(length / whole) * 100}%` }}
                  />
                </span>
              </Tooltip>
              <span className="tabular hidden w-18 shrink-0 pl-2 text-right text-xs whitespace-nowrap text-muted @md:block @2xl:w-20">
                {formatDuration(length)}
              </span>
              <span className="tabular flex w-18 shrink-0 flex-col items-end pl-2 text-xs leading-tight whitespace-nowrap @2xl:w-20">
                {(span.cost ?? 0) > 0 && <Cost usd={span.cost} presumed={span.presumed ?? false} />}
                {(span.held ?? 0) > 0 && (
                  <span className="text-muted">
                    <Money usd={span.held} /> {texts.held}
                  </span>
                )}
              </span>
            </>
          );
          const look = "flex min-h-8 w-full items-center text-left";
          return (
            <div key={span.id} role="listitem" className="border-b">
              {canOpen ? (
                <button
                  type="button"
                  aria-expanded={isExpanded}
                  onClick={() => toggle(span)}
                  className={cx(look, "hover:bg-hover focus-visible:-outline-offset-2")}
                >
                  {row}
                </button>
              ) : (
                <div className={look}>{row}</div>
              )}
              {!isOpen && span.note && (
                <div className="pb-2 empty:hidden" style={{ paddingLeft: (span.depth ?? 0) * 16 + 24 }}>
                  {span.note}
                </div>
              )}
              {isOpen && <div className="mb-2 rounded border bg-surface px-4 py-3">{span.detail}</div>}
            </div>
          );
        }}
      </Parts>
    </div>
  );
}
