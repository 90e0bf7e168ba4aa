import { ChevronsDownUp, ChevronsUpDown, ListTree } from "lucide-react";
import { type RefObject, useCallback, useEffect, useMemo, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { useMe } from "@/api/roles";
import type { Schemas } from "@/api/types";
import { cx } from "@/lib/cx";
import { useStored } from "@/lib/stored";
import { texts } from "@/texts/proposals";
import { Badge } from "./badge";
import { Button, IconButton } from "./button";
import { FileDiff } from "./diff-file";
import { type DiffFile, entriesOf, type Entry } from "./diff-model";
import { FileTree } from "./diff-tree";
import { NO_COMMENTS, useLineComments } from "./line-comments";
import { Popover } from "./menu";
import { useWidth } from "./use-width";

/** A diff up to this size is drawn at once, so that the browser's search finds all of it. */
const EAGER_CHARACTERS = 50_000;
const SPLIT_WIDTH = 700;
const TREE_WIDTH = 900;
const MOST_VIEWED = 3_000;
const NONE_VIEWED: readonly string[] = [];

interface FilesDiffProps {
  files: readonly DiffFile[];
  proposal?: Schemas["Proposal"];
  mayComment?: boolean;
}

/** Every file of a change, and the controls to work through them. */
export function FilesDiff({ files, proposal, mayComment = false }: FilesDiffProps) {
  const frame = useRef<HTMLElement>(null);
  const list = useRef<HTMLUListElement>(null);
  const width = useWidth(frame);
  const entries = useMemo(() => entriesOf(files, proposal), [files, proposal]);
  const [comments, update] = useLineComments(proposal?.id ?? null);
  const [isSplit, setSplit] = useStored("devart.split", false);
  const { isOpen, isViewed, setOpen, setViewed, setAllOpen } = useFolds(entries, list);
  const [isTreeToggled, setTreeToggled] = useState(false);
  const [target, setTarget] = useState(-1);
  const current = useCurrent(list);
  const hasRoom = width >= TREE_WIDTH;
  const isEager = files.reduce((sum, it) => sum + (it.patch?.length ?? 0), 0) <= EAGER_CHARACTERS;
  const isAnyOpen = entries.some(isOpen);
  const commentsOn = ({ file }: Entry) => {
    const found = comments.filter((it) => it.path === file.path);
    return found.length > 0 ? found : NO_COMMENTS;
  };
  const goTo = (entry: Entry) => {
    if (!hasRoom) setTreeToggled(false);
    flushSync(() => {
      setOpen(entry, true);
      setTarget(entry.at);
    });
    const element = list.current?.children[entry.at];
    element?.scrollIntoView();
    element?.querySelector("button")?.focus({ preventScroll: true });
  };
  const tree = <FileTree entries={entries} current={current} isViewed={isViewed} commentsOn={commentsOn} goTo={goTo} />;
  return (
    <section ref={frame} aria-label={texts.diff} className="isolate min-w-0 [--below-bar:calc(var(--header,0px)+44px)]">
      <Flags entries={entries} goTo={goTo} />
      <header className="sticky top-[var(--header,0px)] z-20 flex h-11 items-center gap-1 bg-[var(--ground,var(--surface))]">
        {hasRoom ? (
          <Button size="sm" icon={ListTree} aria-expanded={!isTreeToggled} onClick={() => setTreeToggled(!isTreeToggled)}>
            {texts.tree}
          </Button>
        ) : (
          <Popover label={texts.tree} open={isTreeToggled} onOpenChange={setTreeToggled} trigger={<Button size="sm" icon={ListTree}>{texts.tree}</Button>}>
            <div className="flex max-h-[min(60dvh,var(--radix-popover-content-available-height)-24px)]">{tree}</div>
          </Popover>
        )}
        <span className="tabular ml-2 grow text-sm text-muted">{texts.progress(entries.filter(isViewed).length, entries.length)}</span>
        {width >= SPLIT_WIDTH &&
          [false, true].map((it) => (
            <Button key={String(it)} kind="quiet" size="sm" pressed={it === isSplit} onClick={() => setSplit(() => it)}>
              {it ? texts.split : texts.unified}
            </Button>
          ))}
        <IconButton
          size="sm"
          icon={isAnyOpen ? ChevronsDownUp : ChevronsUpDown}
          label={isAnyOpen ? texts.collapse : texts.expand}
          onClick={() => setAllOpen(!isAnyOpen)}
        />
      </header>
      <div className="flex items-start gap-4">
        {hasRoom && (
          <div className={cx("sticky top-(--below-bar) max-h-[calc(100dvh-var(--below-bar)-160px)] w-60 shrink-0", isTreeToggled ? "hidden" : "flex")}>
            {tree}
          </div>
        )}
        <ul ref={list} className="flex min-w-0 grow flex-col gap-3">
          {entries.map((entry) => (
            <FileDiff
              key={entry.at}
              entry={entry}
              isOpen={isOpen(entry)}
              isViewed={isViewed(entry)}
              isSplit={isSplit && width >= SPLIT_WIDTH}
              // Drawn after a jump, the files just above its target would push it away.
              isEager={isEager || (entry.at <= target && entry.at >= target - 2)}
              comments={commentsOn(entry)}
              update={mayComment ? update : undefined}
              setOpen={setOpen}
              setViewed={setViewed}
            />
          ))}
        </ul>
      </div>
    </section>
  );
}

/** Which files are open and viewed. Viewed files start collapsed, as do lock files without a flag. */
function useFolds(entries: Entry[], list: RefObject<HTMLElement | null>) {
  const [versions, setVersions] = useStored(`devart.viewed.${useMe()?.id ?? ""}`, NONE_VIEWED);
  const viewed = useMemo(() => new Set(versions), [versions]);
  const [chosen, setChosen] = useState<Record<number, boolean>>({});
  const setOpen = useCallback(
    ({ at }: Entry, isOpen: boolean) => {
      setChosen((before) => ({ ...before, [at]: isOpen }));
      // Collapsing a file from its end must not skip the next ones.
      if (!isOpen) requestAnimationFrame(() => list.current?.children[at]?.scrollIntoView({ block: "nearest" }));
    },
    [list],
  );
  const setViewed = useCallback(
    (entry: Entry, isViewed: boolean) => {
      setOpen(entry, !isViewed);
      setVersions((all) => (isViewed ? [...all, entry.version].slice(-MOST_VIEWED) : all.filter((it) => it !== entry.version)));
    },
    [setOpen, setVersions],
  );
  return {
    isViewed: ({ version }: Entry) => viewed.has(version),
    isOpen: ({ at, version, isLock, flags }: Entry) => chosen[at] ?? !(viewed.has(version) || (isLock && flags.length === 0)),
    setOpen,
    setViewed,
    setAllOpen: (isOpen: boolean) => setChosen(Object.fromEntries(entries.map(({ at }) => [at, isOpen]))),
  };
}

/** The index of the first file below the toolbar. */
function useCurrent(list: RefObject<HTMLElement | null>): number {
  const [current, setCurrent] = useState(0);
  useEffect(() => {
    const look = () => {
      const top = list.current?.closest("section")?.querySelector("header")?.getBoundingClientRect().bottom ?? 0;
      setCurrent([...(list.current?.children ?? [])].findIndex((it) => it.getBoundingClientRect().bottom > top));
    };
    addEventListener("scroll", look, true);
    return () => removeEventListener("scroll", look, true);
  }, [list]);
  return current;
}

/** How many files have each flag. Each count leads to the first of them. */
function Flags({ entries, goTo }: { entries: Entry[]; goTo: (entry: Entry) => void }) {
  const groups = new Map<string, [Entry, number]>();
  for (const entry of entries) {
    for (const flag of entry.isRevised ? [texts.revised, ...entry.flags] : entry.flags) {
      const [first, count] = groups.get(flag) ?? [entry, 0];
      groups.set(flag, [first, count + 1]);
    }
  }
  return (
    <div role="group" aria-label={texts.flagged} className="flex flex-wrap gap-1 empty:hidden">
      {[...groups].map(([flag, [first, count]]) => (
        <button key={flag} type="button" className="flex rounded" onClick={() => goTo(first)}>
          <Badge tone={flag === texts.revised ? "blue" : "amber"}>{texts.flagCount(flag, count)}</Badge>
        </button>
      ))}
    </div>
  );
}
