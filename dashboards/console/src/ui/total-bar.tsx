import { cx } from "@/lib/cx";
import { texts } from "@/texts/policies";
import { LimitBar } from "./bar";

interface TotalBarProps {
  /** Whose count it is. */
  label: string;
  used: number;
  /** Null: unknown, or hidden from the user. */
  max: number | null;
  /** What a waiting call would add. */
  amount?: number;
}

/** A count of a policy's total, drawn as a budget is. */
export function TotalBar({ label, used, max, amount = 0 }: TotalBarProps) {
  // A sum of floats can miss the limit by a tiny amount.
  const left = max === null ? null : Number((max - used - amount).toFixed(6));
  const isOver = left !== null && left < 0;
  const usage = texts.usage(used, max, amount);
  const rest = left === null ? "" : texts.rest(left, amount > 0);
  return (
    <div className="flex w-full flex-col gap-2">
      <LimitBar
        used={used}
        held={amount}
        limit={max}
        isRed={isOver || (left === 0 && amount === 0)}
        label={`${label}: ${usage} ${rest}`}
      />
      <div aria-hidden className="tabular flex flex-wrap justify-between gap-x-3 text-xs text-muted">
        <span>{usage}</span>
        <span className={cx(isOver && "text-failed")}>{rest}</span>
      </div>
    </div>
  );
}
