import { ArrowRight } from "lucide-react";
import type { ReactNode } from "react";
import { writeJson } from "@/api";
import { unitWords } from "@/lib/units";
import { texts } from "@/texts/audit";
import { cx, formatExactTime, Money } from "@/ui";
import { compareLines, type Difference, type Part } from "./difference";

interface DifferenceViewProps {
  differences: Difference[];
  /** Shown in place of ids. */
  names: Record<string, string>;
  /** Both sides are shown; else there is only one. */
  isUpdate: boolean;
}

/** Member by member: what was and what is. Long texts line by line. */
export function DifferenceView({ differences, names, isUpdate }: DifferenceViewProps) {
  const named = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(named);
    return typeof value === "string" && Object.hasOwn(names, value) ? names[value] : value;
  };
  return (
    <dl className="divide-y rounded border text-sm">
      {differences.map(({ name, before, after }) => (
        <div key={name} className="grid gap-x-4 gap-y-1 px-3 py-2 sm:grid-cols-[160px_minmax(0,1fr)]">
          <dt className="break-words text-muted">{name.replace(/(?<!scope)_id$/, "").replaceAll("_", " ")}</dt>
          <dd className="min-w-0">
            {isUpdate ? (
              <Both name={name} before={named(before)} after={named(after)} />
            ) : (
              <Value name={name} value={named(after ?? before)} />
            )}
          </dd>
        </div>
      ))}
    </dl>
  );
}

function Both({ name, before, after }: Difference) {
  if (isLong(before) || isLong(after)) {
    return <Lines parts={compareLines(written(before), written(after))} />;
  }
  return (
    <span className="flex flex-wrap items-center gap-x-2">
      <span className="text-muted line-through decoration-faint">
        <span className="sr-only">{texts.before} </span>
        <Value name={name} value={before} />
      </span>
      <ArrowRight aria-hidden className="size-4 shrink-0 text-faint" />
      <span>
        <span className="sr-only">{texts.after} </span>
        <Value name={name} value={after} />
      </span>
    </span>
  );
}

function Value({ name, value }: { name: string; value: unknown }): ReactNode {
  if (value === null || value === undefined || value === "") {
    return <span className="text-faint">{texts.empty}</span>;
  }
  if (typeof value === "number" && name.endsWith("_usd")) return <Money usd={value} />;
  if (isLong(value)) return <Lines parts={[{ kind: "same", lines: written(value).split("\n") }]} />;
  if (typeof value === "string" && isMoment(value)) return formatExactTime(value);
  if (typeof value === "string" && name === "unit") return unitWords(value);
  return <span className="break-words">{written(value)}</span>;
}

const signs: Record<Part["kind"], string> = { same: " ", removed: "−", added: "+" };
/** Of what is as it was, so many lines are shown at each end. */
const AROUND = 2;
const MOST_SHOWN = 300;

function Lines({ parts }: { parts: Part[] }) {
  const isWhole = parts.length === 1;
  return (
    <pre
      // Long ones are scrolled by keyboard, too.
      // eslint-disable-next-line jsx-a11y/no-noninteractive-tabindex
      tabIndex={0}
      className="scroll-slim max-h-96 overflow-auto rounded bg-sunken py-1 font-mono text-xs leading-5 whitespace-pre-wrap"
    >
      {parts.map(({ kind, lines }, at) => {
        const hidden = kind === "same" && !isWhole ? lines.length - 2 * AROUND : 0;
        const shown = hidden > 1 ? lines.slice(0, AROUND) : lines.slice(0, MOST_SHOWN);
        return (
          <div key={at}>
            {shown.map((line, number) => (
              <Line key={number} kind={kind} line={line} />
            ))}
            {hidden > 1 && <div className="px-3 text-muted">{texts.same(hidden)}</div>}
            {hidden > 1 &&
              lines.slice(-AROUND).map((line, number) => <Line key={number} kind={kind} line={line} />)}
          </div>
        );
      })}
    </pre>
  );
}

function Line({ kind, line }: { kind: Part["kind"]; line: string }) {
  const look = kind === "added" ? "bg-surface" : kind === "removed" && "text-muted line-through";
  return (
    <div className={cx("px-3", look)}>
      {kind !== "same" && (
        <span aria-label={kind === "added" ? texts.after : texts.before}>{signs[kind]} </span>
      )}
      {line}
    </div>
  );
}

const LONG = 80;

function isLong(value: unknown): boolean {
  const text = written(value);
  return text.length > LONG || text.includes("\n");
}

function isMoment(text: string): boolean {
  return /^\d{4}-\d\d-\d\dT\d\d:/.test(text);
}

/** JSON in lines, as far as it has some. */
function written(value: unknown): string {
  if (value === null || value === undefined) return "";
  if (typeof value === "string") return value;
  const text = writeJson(value);
  return text.length > LONG ? writeJson(value, 2) : text;
}
