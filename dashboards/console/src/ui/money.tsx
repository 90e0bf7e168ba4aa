import { cx } from "@/lib/cx";
import { formatExactMoney, formatMoney } from "@/lib/format";
import { texts } from "@/texts/ui";
import { LimitBar } from "./bar";
import { Tooltip } from "./tooltip";

interface MoneyProps {
  /** Null: unknown. */
  usd: number | null | undefined;
  /** What it is a part of. */
  of?: number | null;
  className?: string;
}

/** Rounded; six digits on hover. */
export function Money({ usd, of, className }: MoneyProps) {
  const isKnown = usd !== null && usd !== undefined;
  const text = (
    <span className={cx("tabular whitespace-nowrap", !isKnown && "text-faint", className)}>
      {formatMoney(usd)}
      {of !== null && of !== undefined && <span className="text-muted"> / {formatMoney(of)}</span>}
    </span>
  );
  // Nothing is exactly nothing.
  if (!isKnown || usd === 0) return text;
  return <Tooltip text={texts.exactly(formatExactMoney(usd))}>{text}</Tooltip>;
}

/** A cost that may be presumed: in full, or in part if `presumed` is an amount. */
export function Cost({ usd, presumed }: Pick<MoneyProps, "usd"> & { presumed: boolean | number }) {
  if (!presumed) return <Money usd={usd} />;
  const part = presumed === true || presumed === usd ? "" : `${formatMoney(presumed)} `;
  return (
    <span className="inline-flex flex-wrap items-baseline justify-end gap-x-1 leading-none">
      <Money usd={usd} /> <span className="text-xs text-person">({part + texts.presumed})</span>
    </span>
  );
}

interface MoneyBarProps {
  spent: number;
  held: number;
  /** Null: there is no limit. */
  limit: number | null;
  /** There may be a limit, which the user cannot read. */
  isLimitHidden?: boolean;
  /** Whose money it is. */
  label: string;
  /** What is left is too little: nothing more is billed. */
  isOut?: boolean;
  /** Leaves out the words below the bar. */
  bare?: boolean;
}

/** Spent is solid, held is hatched, left is empty. What is spent out, or over its limit, is red. */
export function MoneyBar({ spent, held, limit, isLimitHidden, label, isOut = false, bare = false }: MoneyBarProps) {
  const left = limit === null ? null : limit - spent - held;
  const isOver = limit !== null && spent + held > limit;
  const isRed = limit !== null && (isOut || isOver || (spent > 0 && spent >= limit));
  const parts = [
    { usd: spent, word: texts.spent },
    held > 0 && { usd: held, word: texts.held },
    left === null
      ? !bare && { usd: null, word: isLimitHidden ? texts.hiddenLimit : texts.noLimit }
      : { usd: Math.abs(left), word: isOver ? texts.over : texts.left },
  ].filter((it) => it !== false);
  const words = parts.map(({ usd, word }) => (usd === null ? word : `${formatMoney(usd)} ${word}`));
  const bar = <LimitBar used={spent} held={held} limit={limit} isRed={isRed} label={`${label}: ${words.join(", ")}`} />;
  if (bare) return <Tooltip text={words.join(", ")}>{bar}</Tooltip>;
  return (
    <div className="flex w-full flex-col gap-2">
      {bar}
      <div aria-hidden className="tabular flex flex-wrap justify-between gap-x-3 text-xs text-muted">
        {parts.map(({ usd, word }) => (
          <span key={word} className={cx(word === texts.over && "text-failed")}>
            {usd !== null && <Money usd={usd} />} {word}
          </span>
        ))}
      </div>
    </div>
  );
}
