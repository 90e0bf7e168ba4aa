import { type ComponentProps, useState } from "react";
import { cx } from "@/lib/cx";
import { numberIn } from "@/lib/numbers";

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
}

/** A text box, because a browser's number box drops what it cannot read and turns `12,50` into 1250. */
export function NumberInput(props: NumberInputProps) {
  const { value, onChange, invalid, before, after, className, ...rest } = props;
  const [typed, setTyped] = useState("");
  const isTyped = Object.is(numberIn(typed, before), value);
  return (
    <span className={cx("relative flex items-center", className)}>
      {before && <span className="absolute left-2 text-sm text-muted">{before}</span>}
      <input
        inputMode="decimal"
        autoComplete="off"
        {...rest}
        aria-invalid={invalid || undefined}
        value={isTyped ? typed : String(value ?? "")}
        onChange={({ target }) => {
          setTyped(target.value);
          onChange(numberIn(target.value, before));
        }}
        className={cx(inputClass, "tabular h-8 pointer-coarse:h-10", before && "pl-6")}
      />
      {after && <span className="absolute right-2 text-sm text-muted">{after}</span>}
    </span>
  );
}

/** Dollars. */
export function MoneyInput(props: Omit<NumberInputProps, "before">) {
  return <NumberInput before="$" {...props} />;
}
