import { type ReactNode, useId } from "react";
import { withLabel } from "@/api/problem";
import { texts } from "@/texts/ui";
import type { Bound, Form } from "./form";

interface FieldProps<V extends object, K extends keyof V & string> {
  form: Form<V>;
  name: K;
  label: string;
  hint?: ReactNode;
  optional?: boolean;
  children: (bind: Bound<V[K]>) => ReactNode;
}

/** Label, hint and error of one input. */
export function Field<V extends object, K extends keyof V & string>(props: FieldProps<V, K>) {
  const { form, name, label, hint, optional, children } = props;
  const id = useId();
  const { value, error } = form.field(name);
  return (
    <Labelled id={id} label={label} hint={hint} error={error && withLabel(error, name, label)} optional={optional}>
      {children({
        id,
        name,
        value,
        invalid: error !== null,
        onChange: (next) => form.set({ [name]: next } as unknown as Partial<V>),
        ...((error ?? hint) ? { "aria-describedby": `${id}-note` } : {}),
      })}
    </Labelled>
  );
}

interface LabelledProps {
  id: string;
  label: string;
  hint?: ReactNode;
  error: string | null;
  optional?: boolean | undefined;
  children: ReactNode;
}

/** The same for what belongs to no form. */
export function Labelled({ id, label, hint, error, optional, children }: LabelledProps) {
  return (
    <div className="flex min-w-0 flex-col gap-1">
      <label htmlFor={id} className="text-sm font-medium">
        {label}
        {optional && <span className="ml-1 font-normal text-faint">{texts.optional}</span>}
      </label>
      {children}
      {(error ?? hint) && (
        <p
          id={`${id}-note`}
          role={error ? "alert" : undefined}
          className={error ? "text-xs text-failed" : "text-xs text-muted"}
        >
          {error ?? hint}
        </p>
      )}
    </div>
  );
}
