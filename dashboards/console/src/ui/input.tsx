import type { ComponentProps } from "react";
import { cx } from "@/lib/cx";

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

/** Without the browser's arrows. */
export const plainNumber =
  "tabular [appearance:textfield] [&::-webkit-inner-spin-button]:appearance-none";

interface NumberInputProps
  extends Omit<ComponentProps<"input">, "value" | "onChange" | "type" | "prefix"> {
  value: number | null;
  onChange: (value: number | null) => void;
  invalid?: boolean;
  /** Before and after the number: `$`, `seconds`. */
  before?: string;
  after?: string;
}

export function NumberInput(props: NumberInputProps) {
  const { value, onChange, invalid, before, after, className, ...rest } = props;
  return (
    <span className={cx("relative flex items-center", className)}>
      {before && <span className="absolute left-2 text-sm text-muted">{before}</span>}
      <input
        inputMode="decimal"
        step="any"
        autoComplete="off"
        {...rest}
        type="number"
        aria-invalid={invalid || undefined}
        value={value ?? ""}
        onChange={({ target }) => onChange(target.value === "" ? null : target.valueAsNumber)}
        className={cx(
          inputClass,
          plainNumber,
          "h-8 pointer-coarse:h-10",
          before && "pl-6",
        )}
      />
      {after && <span className="absolute right-2 text-sm text-muted">{after}</span>}
    </span>
  );
}

/** Dollars. */
export function MoneyInput(props: Omit<NumberInputProps, "before">) {
  return <NumberInput min={0} before="$" {...props} />;
}
