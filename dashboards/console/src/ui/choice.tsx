import { Check, ChevronDown } from "lucide-react";
import { Checkbox as RadixCheckbox, Select as Radix, Switch as RadixSwitch } from "radix-ui";
import type { ReactNode } from "react";
import { cx } from "@/lib/cx";
import { texts } from "@/texts/ui";
import { inputClass } from "./input";
import { itemClass, menuClass } from "./menu-look";

export interface Option<T extends string = string> {
  value: T;
  label: string;
  /** Before the label: a `Mark`. */
  mark?: ReactNode;
  /** After it, smaller. */
  detail?: string;
}

interface SelectProps<T extends string> {
  options: readonly Option<T>[];
  value: T | null;
  onChange: (value: T) => void;
  /** Read aloud where no visible label belongs to it. */
  label?: string;
  placeholder?: string;
  id?: string;
  name?: string;
  invalid?: boolean;
  disabled?: boolean;
  className?: string;
}

/** One of a few. Of many: `Combobox`. */
export function Select<T extends string>(props: SelectProps<T>) {
  const { options, value, onChange, label, placeholder = texts.choose, id, name, invalid } = props;
  return (
    <Radix.Root
      value={value ?? ""}
      onValueChange={(next) => next !== "" && onChange(next as T)}
      disabled={props.disabled}
    >
      <Radix.Trigger
        id={id}
        name={name}
        aria-label={label}
        aria-invalid={invalid || undefined}
        className={cx(
          inputClass,
          "flex h-8 items-center justify-between gap-2 text-left pointer-coarse:h-10",
          "data-placeholder:text-faint",
          props.className,
        )}
      >
        <span className="truncate">
          <Radix.Value placeholder={placeholder} />
        </span>
        <ChevronDown aria-hidden className="size-4 shrink-0 text-muted" />
      </Radix.Trigger>
      <Radix.Portal>
        <Radix.Content position="popper" sideOffset={4} className={menuClass}>
          <Radix.Viewport>
            {options.map((option) => (
              <Radix.Item key={option.value} value={option.value} className={itemClass}>
                <Radix.ItemText>
                  <span className="inline-flex items-center gap-2">
                    {option.mark}
                    {option.label}
                  </span>
                </Radix.ItemText>
                {option.detail && <span className="text-xs text-muted">{option.detail}</span>}
                <Radix.ItemIndicator className="ml-auto">
                  <Check aria-hidden className="size-4 text-accent-ink" />
                </Radix.ItemIndicator>
              </Radix.Item>
            ))}
          </Radix.Viewport>
        </Radix.Content>
      </Radix.Portal>
    </Radix.Root>
  );
}

interface ToggleProps {
  value: boolean;
  onChange: (value: boolean) => void;
  /** Beside it. Without one, `aria-label` is needed. */
  label?: ReactNode;
  "aria-label"?: string;
  id?: string;
  name?: string;
  invalid?: boolean;
  disabled?: boolean;
}

export function Checkbox({ value, onChange, label, invalid, ...rest }: ToggleProps) {
  const box = (
    <RadixCheckbox.Root
      {...rest}
      checked={value}
      onCheckedChange={(next) => onChange(next === true)}
      aria-invalid={invalid || undefined}
      className="inline-flex size-4 shrink-0 items-center justify-center rounded border border-line-strong bg-surface transition-colors hover:border-faint data-[state=checked]:border-accent data-[state=checked]:bg-accent"
    >
      <RadixCheckbox.Indicator>
        <Check aria-hidden className="size-3 text-on-accent" strokeWidth={3.5} />
      </RadixCheckbox.Indicator>
    </RadixCheckbox.Root>
  );
  return <Labelled label={label}>{box}</Labelled>;
}

export function Switch({ value, onChange, label, invalid, ...rest }: ToggleProps) {
  const toggle = (
    <RadixSwitch.Root
      {...rest}
      checked={value}
      onCheckedChange={onChange}
      aria-invalid={invalid || undefined}
      className="inline-flex h-5 w-9 shrink-0 items-center rounded border-2 border-transparent bg-line-strong transition-colors data-[state=checked]:bg-accent disabled:opacity-50"
    >
      <RadixSwitch.Thumb className="size-4 rounded bg-on-accent transition-transform data-[state=checked]:translate-x-4" />
    </RadixSwitch.Root>
  );
  return <Labelled label={label}>{toggle}</Labelled>;
}

function Labelled({ label, children }: { label: ReactNode; children: ReactNode }) {
  if (label === undefined) return children;
  return (
    // Radix draws the control as a button, which a label around it names.
    <label className="inline-flex min-h-7 items-center gap-2 text-sm">
      {children}
      <span>{label}</span>
    </label>
  );
}
