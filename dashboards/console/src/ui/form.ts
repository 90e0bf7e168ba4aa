import { useEffect, useRef, useState } from "react";
import { ApiError, explain, inWords, withLabel } from "@/api/problem";
import { refetch, type Resource } from "@/api/queries";
import { newKey } from "@/lib/key";
import { texts } from "@/texts/ui";
import { ifDeliberate } from "./deliberate";
import { Declined } from "./overwrite";
import { toast } from "./toast";

interface FormOptions<V extends object, A> {
  initial: V;
  /** `key` stays the same until a value changes: pressing twice does it once. */
  submit: (values: V, key: string) => Promise<A>;
  touches: readonly Resource[];
  /** What is wrong before anybody asks the API: a sentence by name. */
  check?: (values: V) => Partial<Record<keyof V & string, string | undefined>>;
  done?: string;
  onDone?: (answer: A) => void;
}

/** What an input is bound to. */
export interface Bound<T> {
  id: string;
  name: string;
  value: T;
  onChange: (value: T) => void;
  invalid: boolean;
  "aria-describedby"?: string;
}

export interface Form<V extends object = Record<string, unknown>> {
  values: V;
  set: (changes: Partial<V>) => void;
  field: <K extends keyof V & string>(name: K) => { value: V[K]; error: string | null };
  submit: () => Promise<void>;
  reset: (values?: V) => void;
  isBusy: boolean;
  isChanged: boolean;
  /** What belongs to no field of the form. */
  error: string | null;
}

type Errors = Record<string, string>;

/** The values of a form, and what the API says of them. */
export function useForm<V extends object, A = unknown>(options: FormOptions<V, A>): Form<V> {
  const [values, setValues] = useState(options.initial);
  const [errors, setErrors] = useState<Errors>({});
  const [isBusy, setBusy] = useState(false);
  const [isChanged, setChanged] = useState(false);
  const key = useRef<string | null>(null);
  // The errors of the last submission, which typing does not change.
  const [refused, setRefused] = useState<Errors>({});
  useEffect(() => {
    const hidden = showFirst(refused);
    if (hidden) setErrors((before) => ({ ...before, "": hidden }));
  }, [refused]);

  function refuse(found: Errors): void {
    setErrors(found);
    setRefused(found);
  }

  async function submit(): Promise<void> {
    if (isBusy) return;
    const found = { ...withoutGaps(options.check?.(values) ?? {}), ...unreadNumbers(values) };
    refuse(found);
    if (Object.keys(found).length === 0) await ifDeliberate(send);
  }

  async function send(): Promise<void> {
    key.current ??= newKey();
    setBusy(true);
    try {
      const answer = await options.submit(values, key.current);
      key.current = null;
      setChanged(false);
      if (options.done !== undefined) toast({ title: options.done, kind: "done" });
      options.onDone?.(answer);
      void refetch(options.touches);
    } catch (error) {
      if (error instanceof Declined) return;
      // What was refused was not done. After silence, or a gateway's answer, nobody knows: the key stays, so
      // that trying again does it once.
      if (error instanceof ApiError && !error.isTemporary) key.current = null;
      refuse(errorsOf(error, Object.keys(values)));
    } finally {
      setBusy(false);
    }
  }

  return {
    values,
    set: (changes) => {
      key.current = null;
      setChanged(true);
      setValues((before) => ({ ...before, ...changes }));
      setErrors((before) => without(before, ["", ...Object.keys(changes)]));
    },
    field: (name) => ({ value: values[name], error: errors[name] ?? null }),
    submit,
    reset: (next = options.initial) => {
      key.current = null;
      setValues(next);
      setErrors({});
      setChanged(false);
    },
    isBusy,
    isChanged,
    error: errors[""] ?? null,
  };
}

/** A refusal by the field of the form that it names: `templates[0].key` is in `templates`. */
export function errorsOf(error: unknown, names: readonly string[]): Errors {
  const field = error instanceof ApiError ? error.field : null;
  const root = field?.split(/[.[]/)[0];
  const name = names.find((it) => it === field) ?? names.find((it) => it === root) ?? "";
  // `Field` puts its label in the place of the name.
  return { [name]: name === field && error instanceof ApiError ? error.detail : explain(error) };
}

/** NaN would be sent as null, which means no limit. */
function unreadNumbers(values: object): Errors {
  const names = Object.entries(values).flatMap(([name, value]) => (Number.isNaN(value) ? [name] : []));
  return Object.fromEntries(names.map((name) => [name, inputOf(name)?.dataset.problem ?? texts.notNumber]));
}

function withoutGaps(errors: Record<string, string | undefined>): Errors {
  const entries = Object.entries(errors).filter((entry): entry is [string, string] => !!entry[1]);
  return Object.fromEntries(entries);
}

function without(errors: Errors, names: readonly string[]): Errors {
  return Object.fromEntries(Object.entries(errors).filter(([name]) => !names.includes(name)));
}

/** Brings the first error into view. If its field is folded away, returns it as an error of the whole form. */
function showFirst(errors: Errors): string | null {
  const [first] = Object.entries(errors);
  if (!first) return null;
  const [name, message] = first;
  const input = name ? inputOf(name) : undefined;
  input?.focus();
  const alert = [...document.forms].at(-1)?.querySelector("[role=alert]");
  alert?.scrollIntoView({ block: "nearest" });
  if (!name || input || alert) return null;
  const labelled = withLabel(message, name, inWords(name));
  return labelled.startsWith(inWords(name)) ? labelled : `${inWords(name)}: ${message}`;
}

function inputOf(name: string): HTMLElement | undefined {
  return [...document.getElementsByName(name)].at(-1);
}
