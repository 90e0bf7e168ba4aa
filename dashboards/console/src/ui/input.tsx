import { type ComponentProps, useState } from "react";
import { cx } from "@/lib/cx";
import { numberIn } from "@/lib/numbers";
import { texts } from "@/texts/ui";

export const inputClass = cx(
  "w-full rounded border border-line-strong bg-surface px-2 text-sm text-ink transition-colors",
  "hover:border-faint focus-visible:border-accent focus-visible:outline-1 focus-visible:outline-offset-0",
  "aria-invalid:border-failed disabled:opacity-60 pointer-coarse:text-touch",
);

interface Common {
  invalid?: boolean;
  onChange?: (value: string) => void;
}

type InputProps = Common & Omit<ComponentProps<"input">, "onChange">;

export function Input({ invalid, onChange, className, ...rest }: InputProps) {
  return (
    <input
      autoComplete="off"
      spellCheck={false}
      {...rest}
      aria-invalid={invalid || undefined}
      onChange={(event) => onChange?.(event.target.value)}
      className={cx(inputClass, "h-8 pointer-coarse:h-10", className)}
    />
  );
}

type TextareaProps = Common & Omit<ComponentProps<"textarea">, "onChange">;

/** Grows with its text. */
export function Textarea({ invalid, onChange, className, rows = 3, ...rest }: TextareaProps) {
  return (
    <textarea
      {...rest}
      rows={rows}
      aria-invalid={invalid || undefined}
      onChange={(event) => onChange?.(event.target.value)}
      className={cx(inputClass, "field-sizing-content max-h-80 min-h-16 scroll-slim py-2", className)}
    />
  );
}

interface NumberInputProps
  extends Omit<ComponentProps<"input">, "value" | "onChange" | "type" | "prefix" | "min" | "max"> {
  /** Null: empty. NaN: the text is no number, and `useForm` does not submit it. */
  value: number | null;
  onChange: (value: number | null) => void;
  invalid?: boolean;
  /** Before and after the number: `$`, `seconds`. */
  before?: string;
  after?: string;
  /** A smaller number other than 0 would be stored as 0, so it counts as unreadable. */
  finest?: number;
}

/** A text box, because a browser's number box drops what it cannot read and turns `12,50` into 1250. */
export function NumberInput(props: NumberInputProps) {
  const { value, onChange, invalid, before, after, finest = 0, className, ...rest } = props;
  const [typed, setTyped] = useState("");
  const isTooFine = (text: string) => {
    const size = Math.abs(numberIn(text, before) ?? 0);
    return size > 0 && size < finest;
  };
  const read = (text: string) => (isTooFine(text) ? NaN : numberIn(text, before));
  const isTyped = Object.is(read(typed), value);
  return (
    <span className={cx("relative flex items-center", className)}>
      {before && <span className="absolute left-2 text-sm text-muted">{before}</span>}
      <input
        inputMode="decimal"
        autoComplete="off"
        {...rest}
        aria-invalid={invalid || undefined}
        data-problem={isTooFine(typed) ? texts.tooFine(`${before ?? ""}${finest}`) : undefined}
        value={isTyped ? typed : String(value ?? "")}
        onChange={({ target }) => {
          setTyped(target.value);
          onChange(read(target.value));
        }}
        className={cx(inputClass, "tabular h-8 pointer-coarse:h-10", before && "pl-6")}
      />
      {after && <span className="absolute right-2 text-sm text-muted">{after}</span>}
    </span>
  );
}

/** Dollars, which the database stores with six decimals. */
export function MoneyInput(props: Omit<NumberInputProps, "before">) {
  return <NumberInput before="$" finest={0.000001} {...props} />;
}
