import { useQuery } from "@tanstack/react-query";
import { Check, ChevronDown, X } from "lucide-react";
import { Popover } from "radix-ui";
import { type KeyboardEvent, type ReactNode, useId, useState } from "react";
import { cx } from "@/lib/cx";
import { texts } from "@/texts/ui";
import type { Option } from "./choice";
import { inputClass } from "./input";
import { itemClass, menuClass } from "./menu-look";

interface Common {
  /** All there are, or how to look for them. */
  options?: readonly Option[];
  load?: (words: string) => Promise<Option[]>;
  /** The name of a chosen one that was not looked for here. */
  nameOf?: (value: string) => ReactNode;
  /** Whether what is typed may be chosen. */
  free?: boolean;
  placeholder?: string;
  label?: string;
  id?: string;
  name?: string;
  invalid?: boolean;
  disabled?: boolean;
}

interface One extends Common {
  many?: false;
  value: string | null;
  onChange: (value: string | null) => void;
}

interface Many extends Common {
  many: true;
  value: readonly string[];
  onChange: (value: string[]) => void;
}

/** One or several of many, found by typing. */
export function Combobox(props: One | Many) {
  const { placeholder = texts.choose, label, id, name, invalid, disabled } = props;
  const [isOpen, setOpen] = useState(false);
  const [words, setWords] = useState("");
  const [active, setActive] = useState(0);
  const listId = useId();
  const options = useOptions(props, words, isOpen, listId);
  const chosen = props.many ? props.value : props.value === null ? [] : [props.value];
  const labels = useLabels(options);
  const nameOf = (value: string) => labels(value) ?? props.nameOf?.(value) ?? value;

  function choose(value: string) {
    if (props.many) {
      const isChosen = props.value.includes(value);
      props.onChange(isChosen ? props.value.filter((it) => it !== value) : [...props.value, value]);
      setWords("");
    } else {
      props.onChange(value);
      setOpen(false);
    }
  }

  function onKeyDown(event: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      const next = Math.max(Math.min(active + step, options.length - 1), 0);
      setActive(next);
      document.getElementById(`${listId}-${next}`)?.scrollIntoView({ block: "nearest" });
    } else if (event.key === "Enter") {
      event.preventDefault();
      const option = options[active];
      if (option) choose(option.value);
    } else if (event.key === "Backspace" && words === "" && props.many) {
      props.onChange(props.value.slice(0, -1));
    }
  }

  return (
    <Popover.Root
      open={isOpen}
      onOpenChange={(next) => {
        setOpen(next);
        setWords("");
        setActive(0);
      }}
    >
      <div className="relative flex items-center">
        <Popover.Trigger
          id={id}
          name={name}
          disabled={disabled}
          role="combobox"
          aria-label={label}
          aria-invalid={invalid || undefined}
          aria-expanded={isOpen}
          aria-controls={listId}
          className={cx(
            inputClass,
            "flex min-h-8 items-center gap-1 pr-8 text-left pointer-coarse:min-h-10",
            props.many && "flex-wrap py-1",
          )}
        >
          {chosen.length === 0 && <span className="text-faint">{placeholder}</span>}
          {chosen.map((value) => (
            <span
              key={value}
              className={cx("truncate", props.many && "rounded bg-sunken px-2 text-xs leading-5")}
            >
              {nameOf(value)}
            </span>
          ))}
          <ChevronDown aria-hidden className="absolute right-2 size-4 text-muted" />
        </Popover.Trigger>
        {chosen.length > 0 && !disabled && (
          <button
            type="button"
            aria-label={texts.remove(chosen.map((it) => labels(it) ?? it).join(", "))}
            onClick={() => (props.many ? props.onChange([]) : props.onChange(null))}
            className="absolute right-6 rounded p-1 text-muted hover:text-ink"
          >
            <X aria-hidden className="size-4" />
          </button>
        )}
      </div>
      <Popover.Portal>
        <Popover.Content
          align="start"
          sideOffset={4}
          className={cx(menuClass, "w-(--radix-popover-trigger-width) p-0")}
        >
          <input
            value={words}
            onChange={(event) => {
              setWords(event.target.value);
              setActive(0);
            }}
            onKeyDown={onKeyDown}
            placeholder={texts.search}
            aria-label={texts.search}
            aria-controls={listId}
            aria-activedescendant={options[active] && `${listId}-${active}`}
            className="sticky top-0 h-9 w-full border-b bg-raised px-3 text-sm outline-none"
          />
          <div role="listbox" id={listId} aria-label={label ?? placeholder} className="p-1">
            {options.length === 0 && <p className="px-2 py-1 text-muted">{texts.noOptions}</p>}
            {options.map((option, at) => (
              // Keys are heard by the search above, which keeps the focus.
              // eslint-disable-next-line jsx-a11y/click-events-have-key-events
              <div
                key={option.value}
                id={`${listId}-${at}`}
                role="option"
                tabIndex={-1}
                aria-selected={chosen.includes(option.value)}
                data-highlighted={at === active ? "" : undefined}
                onMouseMove={() => setActive(at)}
                onClick={() => choose(option.value)}
                className={cx(itemClass, "scroll-mt-10 scroll-mb-1")}
              >
                {option.mark}
                <span className="truncate">{option.label}</span>
                {option.detail && <span className="text-xs text-muted">{option.detail}</span>}
                {chosen.includes(option.value) && (
                  <Check aria-hidden className="ml-auto size-4 text-accent-ink" />
                )}
              </div>
            ))}
          </div>
        </Popover.Content>
      </Popover.Portal>
    </Popover.Root>
  );
}

const MOST_SHOWN = 100;

function useOptions({ options, load, free }: Common, words: string, isOpen: boolean, id: string): Option[] {
  const loaded = useQuery({
    queryKey: ["options", id, words],
    queryFn: () => load?.(words) ?? [],
    enabled: load !== undefined && isOpen,
    placeholderData: (before) => before,
  });
  const wanted = words.trim().toLowerCase();
  const given = options?.filter(({ label }) => label.toLowerCase().includes(wanted));
  const found = given ?? loaded.data ?? [];
  // Enter takes the first one, so that is what was typed.
  const typed = words.trim();
  const exact = found.find(({ value, label }) => value === typed || label === typed);
  const first = exact ?? (free && typed !== "" ? { value: typed, label: texts.add(typed) } : null);
  return (first ? [first, ...found.filter((it) => it !== first)] : found).slice(0, MOST_SHOWN);
}

/** Remembers what was seen, so that a chosen one keeps its name when it is no longer in the list. */
function useLabels(options: readonly Option[]): (value: string) => string | undefined {
  const [seen] = useState(() => new Map<string, string>());
  for (const { value, label } of options) {
    if (label !== texts.add(value)) seen.set(value, label);
  }
  return (value) => seen.get(value);
}
