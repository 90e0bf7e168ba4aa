import { Bookmark, ListFilter, Search as SearchIcon, X } from "lucide-react";
import { type ReactNode, useEffect, useMemo, useRef, useState } from "react";
import { cx } from "@/lib/cx";
import { useKeys } from "@/lib/keys";
import { parseRange } from "@/lib/periods";
import { EntityName } from "@/routing/names";
import { useSearch, useSetSearch } from "@/routing/url";
import { texts } from "@/texts/app";
import { Button, IconButton } from "@/ui/button";
import type { Option } from "@/ui/choice";
import { Checkbox } from "@/ui/choice";
import { Combobox } from "@/ui/combobox";
import { Input, inputClass } from "@/ui/input";
import { Popover } from "@/ui/menu";
import { PeriodPicker } from "@/ui/period-picker";
import { useViews } from "./views";

interface Common<T> {
  label: string;
  parse: (text: string) => T | undefined;
}

export type FilterField<T> = Common<T> &
  (
    | { kind: "search" }
    | { kind: "flag" }
    | { kind: "period" }
    | { kind: "choice"; options: readonly Option[] }
    | { kind: "entity"; entity: string; load: (words: string) => Promise<Option[]> }
    | { kind: "value"; type: "text" | "date" }
  );

/** Words to look for; `/` goes there. One a page. */
export function search(label: string): FilterField<string> {
  return { kind: "search", label, parse: (text) => text };
}

export function choice<T extends string>(label: string, options: readonly Option<T>[]): FilterField<T> {
  const parse = (text: string) => options.find((option) => option.value === text)?.value;
  return { kind: "choice", label, options, parse };
}

export function flag(label: string): FilterField<boolean> {
  return { kind: "flag", label, parse: (text) => (text === "true" ? true : undefined) };
}

/** A time range, as `parseRange` reads it. One a page. */
export function period(label: string): FilterField<string> {
  return { kind: "period", label, parse: (text) => (parseRange(text, Date.now()) ? text : undefined) };
}

/** An agent, a service, ...: looked for by `load`. */
export function entity(
  label: string,
  kind: string,
  load: (words: string) => Promise<Option[]>,
): FilterField<string> {
  return { kind: "entity", label, entity: kind, load, parse: (text) => text };
}

export function value(label: string, type: "text" | "date" = "text"): FilterField<string> {
  return { kind: "value", label, type, parse: (text) => text };
}

// Of any value: each is parsed by its own field.
type Fields = Record<string, FilterField<string> | FilterField<boolean>>;
type ValueOf<F> = F extends FilterField<infer T> ? T : never;

export interface Filters<F extends Fields = Fields> {
  fields: F;
  /** What is set, for the API's query. */
  values: { [K in keyof F]?: ValueOf<F[K]> };
  set: (changes: { [K in keyof F]?: ValueOf<F[K]> | undefined }) => void;
  clear: () => void;
  isOn: boolean;
}

/** Filters that the address keeps. */
export function useFilters<F extends Fields>(fields: F): Filters<F> {
  const said = useSearch();
  const setSearch = useSetSearch();
  const text = JSON.stringify(Object.keys(fields).map((name) => said[name]));
  const values = useMemo(
    () => {
      const entries = Object.entries(fields).map(([name, field]) => {
        const given = said[name];
        return [name, given === undefined ? undefined : field.parse(given)] as const;
      });
      return Object.fromEntries(entries.filter(([, it]) => it !== undefined)) as Filters<F>["values"];
    },
    // The same text is the same filters, whichever objects they came as.
    // eslint-disable-next-line react-hooks/exhaustive-deps
    [text],
  );
  const names = Object.keys(fields);
  return {
    fields,
    values,
    set: (changes) =>
      setSearch(
        Object.fromEntries(
          Object.entries(changes).map(([name, it]) => [
            name,
            it === undefined || it === "" ? undefined : String(it),
          ]),
        ),
      ),
    clear: () => setSearch(Object.fromEntries(names.map((name) => [name, undefined]))),
    isOn: Object.keys(values).length > 0,
  };
}

interface FilterBarProps<F extends Fields> {
  filters: Filters<F>;
  /** The name under which views of this page are saved. */
  views?: string;
  /** At the right end. */
  children?: ReactNode;
}

export function FilterBar<F extends Fields>({ filters, views, children }: FilterBarProps<F>) {
  const plain = filters as unknown as Filters;
  const fields = Object.entries(plain.fields);
  const words = fields.find(([, field]) => field.kind === "search");
  const range = fields.find(([, field]) => field.kind === "period")?.[0];
  const others = fields.filter(([, field]) => field.kind !== "search" && field.kind !== "period");
  const set = others.filter(([name]) => plain.values[name] !== undefined);
  return (
    <div className="flex shrink-0 flex-wrap items-center gap-2">
      {words && (
        <Words
          key={words[0]}
          label={words[1].label}
          value={String(plain.values[words[0]] ?? "")}
          onChange={(next) => plain.set({ [words[0]]: next || undefined })}
        />
      )}
      {range && (
        <PeriodPicker
          isOptional
          value={plain.values[range] as string | undefined}
          onChange={(next) => plain.set({ [range]: next })}
        />
      )}
      {others.length > 0 && (
        <Popover
          label={texts.filter}
          trigger={
            <Button size="sm" icon={ListFilter}>
              {texts.filter}
            </Button>
          }
        >
          <div className="flex flex-col gap-3">
            {others.map(([name, field]) => (
              <FieldInput
                key={name}
                field={field}
                value={plain.values[name]}
                onChange={(next) => plain.set({ [name]: next })}
              />
            ))}
          </div>
        </Popover>
      )}
      {set.map(([name, field]) => (
        <span
          key={name}
          className="inline-flex h-7 max-w-full items-center gap-1 rounded bg-accent-soft pl-2 text-sm text-accent-ink"
        >
          <span className="truncate">
            {field.label}
            {field.kind !== "flag" && <>: {wordOf(field, String(plain.values[name]))}</>}
          </span>
          <IconButton
            icon={X}
            size="sm"
            label={`${texts.clear}: ${field.label}`}
            onClick={() => plain.set({ [name]: undefined })}
          />
        </span>
      ))}
      {plain.isOn && (
        <Button kind="quiet" size="sm" onClick={plain.clear}>
          {texts.clear}
        </Button>
      )}
      {views && <Views page={views} filters={plain} />}
      {children && <div className="ml-auto flex items-center gap-2">{children}</div>}
    </div>
  );
}

function wordOf(field: Fields[string], text: string): ReactNode {
  if (field.kind === "choice") return field.options.find((it) => it.value === text)?.label ?? text;
  return field.kind === "entity" ? <EntityName kind={field.entity} id={text} /> : text;
}

/** Typing changes the address when it pauses: each change is a question to the API. */
const PAUSE_MS = 250;

function Words(props: { label: string; value: string; onChange: (words: string) => void }) {
  const { label, value: given, onChange } = props;
  const ref = useRef<HTMLInputElement>(null);
  const [words, setWords] = useState(given);
  const latest = useRef(onChange);
  useEffect(() => {
    latest.current = onChange;
  });
  const said = useRef(given);
  useEffect(() => {
    if (given !== said.current) setWords(given);
    said.current = given;
  }, [given]);
  useEffect(() => {
    if (words === said.current) return;
    const timer = setTimeout(() => {
      said.current = words;
      latest.current(words);
    }, PAUSE_MS);
    return () => clearTimeout(timer);
  }, [words]);
  useKeys({ "/": () => ref.current?.focus() });
  return (
    <span className="relative flex items-center max-sm:w-full">
      <SearchIcon aria-hidden className="pointer-events-none absolute left-2 size-4 text-muted" />
      <input
        ref={ref}
        type="search"
        aria-label={label}
        placeholder={label}
        value={words}
        onChange={(event) => setWords(event.target.value)}
        onKeyDown={(event) => event.key === "Escape" && event.currentTarget.blur()}
        className={cx(inputClass, "h-7 pl-8 sm:w-60 pointer-coarse:h-10")}
      />
    </span>
  );
}

interface FieldInputProps {
  field: Fields[string];
  value: string | boolean | undefined;
  onChange: (value: string | boolean | undefined) => void;
}

function FieldInput({ field, value: current, onChange }: FieldInputProps) {
  if (field.kind === "period") return null;
  if (field.kind === "flag") {
    return (
      <Checkbox
        label={field.label}
        value={current === true}
        onChange={(isOn) => onChange(isOn || undefined)}
      />
    );
  }
  const text = current === undefined ? null : String(current);
  return (
    <div className="flex flex-col gap-1">
      <span className="text-xs text-muted">{field.label}</span>
      {field.kind === "value" || field.kind === "search" ? (
        <Input
          aria-label={field.label}
          type={field.kind === "value" ? field.type : "text"}
          value={text ?? ""}
          onChange={(next) => onChange(next || undefined)}
        />
      ) : (
        <Combobox
          label={field.label}
          placeholder={texts.any}
          value={text}
          onChange={(next) => onChange(next ?? undefined)}
          {...(field.kind === "choice"
            ? { options: field.options }
            : {
                load: field.load,
                nameOf: (id: string) => <EntityName kind={field.entity} id={id} />,
              })}
        />
      )}
    </div>
  );
}

/** Filters that people keep under a name. */
function Views({ page, filters }: { page: string; filters: Filters }) {
  const { views, save, remove } = useViews(page);
  const setSearch = useSetSearch();
  const [name, setName] = useState("");
  const [isOpen, setOpen] = useState(false);
  const show = (query: string) => {
    const wanted = Object.fromEntries(new URLSearchParams(query));
    const none = Object.fromEntries(Object.keys(filters.fields).map((it) => [it, undefined]));
    setSearch({ ...none, ...wanted });
    setOpen(false);
  };
  const query = new URLSearchParams(
    Object.entries(filters.values).map(([key, it]) => [key, String(it)]),
  ).toString();
  return (
    <Popover
      label={texts.views}
      open={isOpen}
      onOpenChange={setOpen}
      trigger={
        <Button size="sm" kind="quiet" icon={Bookmark}>
          {views.find((view) => view.query === query)?.name ?? texts.views}
        </Button>
      }
    >
      <ul className="flex flex-col">
        {views.map((view) => (
          <li key={view.id} className="flex items-center rounded hover:bg-hover">
            <button
              type="button"
              className="min-w-0 grow truncate rounded px-2 py-1 text-left"
              onClick={() => show(view.query)}
            >
              {view.name}
            </button>
            <IconButton
              icon={X}
              size="sm"
              label={texts.deleteView(view.name)}
              onClick={() => remove(view.id)}
            />
          </li>
        ))}
      </ul>
      {filters.isOn ? (
        <form
          className="mt-2 flex gap-2"
          onSubmit={(event) => {
            event.preventDefault();
            if (name.trim() === "") return;
            save(name.trim(), query);
            setName("");
          }}
        >
          <Input
            aria-label={texts.viewName}
            placeholder={texts.viewName}
            maxLength={100}
            value={name}
            onChange={setName}
          />
          <Button type="submit">{texts.saveView}</Button>
        </form>
      ) : (
        views.length === 0 && <p className="text-muted">{texts.noViews}</p>
      )}
    </Popover>
  );
}
