import { useQuery } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { Search } from "lucide-react";
import { Dialog } from "radix-ui";
import { type KeyboardEvent, useDeferredValue, useEffect, useMemo, useState } from "react";
import { apiQuery } from "@/api/queries";
import { useOpen } from "@/routing/open";
import { detailsOf } from "@/routing/registry";
import { texts } from "@/texts/app";
import { Highlight } from "@/ui/highlight";
import { Keys } from "@/ui/keys";
import { Mark, taskMark } from "@/ui/mark";
import { itemClass } from "@/ui/menu-look";
import { useReturnFocus } from "@/ui/return-focus";
import { type Command, useAllCommands } from "./commands";

/** A text search is a scan, so it waits for a pause in typing. */
const PAUSE_MS = 400;

interface PaletteProps {
  open: boolean;
  onOpenChange: (open: boolean) => void;
}

/** Everything that can be done or found, by typing. */
export function Palette({ open, onOpenChange }: PaletteProps) {
  const returnFocus = useReturnFocus(open);
  return (
    <Dialog.Root open={open} onOpenChange={onOpenChange}>
      <Dialog.Portal>
        <Dialog.Overlay className="fixed inset-0 z-40 bg-veil fades" />
        <Dialog.Content
          aria-describedby={undefined}
          onCloseAutoFocus={returnFocus}
          className="fixed top-[12vh] left-1/2 z-50 flex max-h-[70vh] w-[600px] max-w-[calc(100vw-16px)] -translate-x-1/2 flex-col rounded bg-raised shadow-float outline-none appears"
        >
          <Dialog.Title className="sr-only">{texts.palette}</Dialog.Title>
          <Finder close={() => onOpenChange(false)} />
        </Dialog.Content>
      </Dialog.Portal>
    </Dialog.Root>
  );
}

interface Found extends Command {
  mark?: React.ReactNode;
  excerpt?: string | undefined;
  /** It was found for what was typed before. */
  isOld?: boolean;
}

function Finder({ close }: { close: () => void }) {
  const [words, setWords] = useState("");
  const [active, setActive] = useState(0);
  const found = useFound(words);

  function run(command: Found | undefined) {
    // Who types and presses Enter at once means what they typed.
    if (!command || command.isOld) return;
    close();
    // After the palette has given the focus back.
    setTimeout(command.run, 0);
  }

  function onKeyDown(event: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      setActive((at) => (at + step + found.length) % Math.max(found.length, 1));
    } else if (event.key === "Enter") {
      event.preventDefault();
      run(found[active]);
    }
  }

  return (
    <>
      <div className="flex items-center gap-2 border-b px-4">
        <Search aria-hidden className="size-4 shrink-0 text-muted" />
        <input
          role="combobox"
          aria-expanded
          aria-controls="palette"
          aria-activedescendant={`palette-${active}`}
          aria-label={texts.palette}
          placeholder={texts.paletteHint}
          value={words}
          onChange={(event) => {
            setWords(event.target.value);
            setActive(0);
          }}
          onKeyDown={onKeyDown}
          className="h-11 w-full bg-transparent text-base outline-none"
        />
      </div>
      <div id="palette" role="listbox" aria-label={texts.palette} className="scroll-slim overflow-y-auto p-2">
        {found.length === 0 && <p className="px-2 py-3 text-sm text-muted">{texts.paletteNothing}</p>}
        {found.map((command, at) => (
          <div key={`${command.group ?? ""}${command.title}${at}`}>
            {(at === 0 || command.group !== found[at - 1]?.group) && (
              <div className="px-2 pt-2 pb-1 text-xs text-muted">{command.group ?? texts.shortcutsHere}</div>
            )}
            {/* Keys are heard by the search, which keeps the focus. */}
            {/* eslint-disable-next-line jsx-a11y/click-events-have-key-events */}
            <div
              id={`palette-${at}`}
              role="option"
              tabIndex={-1}
              aria-selected={at === active}
              data-highlighted={at === active ? "" : undefined}
              ref={at === active ? (element) => element?.scrollIntoView({ block: "nearest" }) : null}
              onMouseMove={() => setActive(at)}
              onClick={() => run(command)}
              className={`${itemClass} min-h-8 text-sm`}
            >
              {command.mark}
              <span className="truncate">{command.title}</span>
              {command.excerpt && (
                <span className="min-w-0 basis-1/2 grow truncate text-muted">
                  <Highlight text={command.excerpt} phrase={words.trim()} />
                </span>
              )}
              {command.keys && (
                <span className="ml-auto">
                  <Keys keys={command.keys} />
                </span>
              )}
            </div>
          </div>
        ))}
      </div>
    </>
  );
}

function useFound(words: string): Found[] {
  const commands = useAllCommands();
  const typed = words.trim();
  const wanted = useDeferredValue(typed);
  const { open } = useOpen();
  const isSearched = wanted.length > 1 && detailsOf("task") !== undefined;
  const tasks = useQuery({
    ...apiQuery("/api/tasks", { query: { q: wanted, limit: 8 } }),
    enabled: isSearched,
    placeholderData: (before) => before,
  });
  const inText = useTextMatches(isSearched ? typed : "");
  const navigate = useNavigate();
  const isId = /^[\da-f]{8}$/i.test(typed);
  const ids = useQuery({ ...apiQuery("/api/ids/{short_id}", { path: { short_id: typed } }), enabled: isId }).data;
  const isOld = wanted !== typed || tasks.isPlaceholderData;
  return useMemo(() => {
    const fitting = commands.filter((command) => fits(command.title, typed));
    const groups = [...new Set(fitting.map((command) => command.group))];
    const grouped = groups.flatMap((group) => fitting.filter((it) => it.group === group));
    const items = isSearched ? (tasks.data?.items ?? []) : [];
    const found = items.map((task) => ({
      title: task.title,
      group: texts.paletteTasks,
      mark: <Mark state={taskMark(task.status)} />,
      isOld,
      run: () => open("task", task.id),
    }));
    // Tasks are found by their id above.
    const others = (ids?.items ?? []).filter(({ kind }) => kind !== "task" && detailsOf(kind));
    const named = others.map(({ kind, id }) => ({
      title: `${texts.kinds[kind] ?? kind} ${id.slice(-8)}`,
      group: texts.paletteIds,
      run: () => open(kind, id),
    }));
    const more = (inText?.items ?? [])
      .filter(({ id }) => !items.some((it) => it.id === id))
      .map((task) => ({
        title: task.title,
        group: texts.paletteTasks,
        mark: <Mark state={taskMark(task.status)} />,
        excerpt: inText?.search?.excerpts[task.id],
        run: () => void navigate({ to: "/tasks", search: { text: typed, open: `task:${task.id}` } }),
      }));
    const searches = Object.entries(isSearched ? texts.paletteSearches : {}).map(([to, title]) => ({
      title,
      group: texts.paletteSearch(typed),
      // Enter must not leave the page just because the tasks have not arrived.
      isOld: isOld || tasks.isPending,
      run: () => void navigate({ to, search: { text: typed } }),
    }));
    return [...grouped, ...found, ...more, ...named, ...searches];
  }, [commands, typed, isOld, isSearched, tasks.data, tasks.isPending, inText, ids, open, navigate]);
}

/** The latest tasks whose description, payload, result or error has the text. */
function useTextMatches(typed: string) {
  const [text, setText] = useState("");
  useEffect(() => {
    const timer = setTimeout(() => setText(typed), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  const query = { ...apiQuery("/api/tasks", { query: { text, limit: 8 } }), refetchOnWindowFocus: false, retry: false };
  const { data } = useQuery({ ...query, enabled: text.length > 2 });
  return text === typed ? data : undefined;
}

/** Whether each word begins a word of the title. */
export function fits(title: string, words: string): boolean {
  const parts = title.toLowerCase().split(/\s+/);
  const wanted = words.toLowerCase().split(/\s+/).filter(Boolean);
  return wanted.every((word) => parts.some((part) => part.startsWith(word)));
}
