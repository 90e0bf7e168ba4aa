import { useEffect, useMemo, useRef, useState } from "react";
import { useQuery } from "@/api";
import { Page, useCommands, useOpen, usePath, useSearch, useSetSearch } from "@/app";
import { questionCommand } from "@/texts/ui";
import { texts } from "@/texts/inbox";
import { Async, Button, cx, EmptyState, idOf, Mark, News, Skeleton, useSteady } from "@/ui";
import { useWidth } from "@/ui/use-width";
import { proposalOf } from "@/ui/waiting";
import { inboxQuery, type Waiting } from "./inbox";
import { ItemList } from "./ItemList";
import { ItemPane, PaneBar } from "./ItemPane";
import { isIn, linkedItem } from "./matters";
import { byDay, nextOf } from "./order";
import { Parts } from "./Parts";
import { useAnswers } from "./use-answers";
import { newerOf, useShown, versionOf } from "./versions";

/** Where there is less, the list and what is open take turns. */
const BOTH_WIDTH = 760;

export default function InboxPage() {
  const { part, item } = useSearch();
  // The list from an earlier visit may lack the request that a link names.
  const inbox = useQuery({ ...inboxQuery(part === "snoozed"), gcTime: 0 });
  const items = inbox.data?.items ?? [];
  // A proposal fills the page after a link or a click, but not when it opens by itself.
  const [wantsFull, setFull] = useState(item !== undefined);
  const isProposal = items.some((it) => it.id === item && isIn(part, it) && proposalOf(it));
  // The page keeps its layout when the proposal leaves the list.
  const [lastProposal, setLastProposal] = useState<string | null>(null);
  if (isProposal && item && lastProposal !== item) setLastProposal(item);
  const isFull = wantsFull && (isProposal || lastProposal === item);
  return (
    <Page title={texts.title} bare={isFull}>
      {!isFull && <Parts items={items} />}
      <div data-flush className={cx("flex min-h-0 grow flex-col", !isFull && "border-t")}>
        <Async query={inbox} skeleton={<Loading />}>
          {(waiting) => <Inbox key={part ?? ""} waiting={waiting} part={part} isFull={isFull} setFull={setFull} />}
        </Async>
      </div>
    </Page>
  );
}

interface InboxProps {
  waiting: Waiting;
  part: string | undefined;
  isFull: boolean;
  setFull: (isFull: boolean) => void;
}

function Inbox({ waiting, part, isFull, setFull }: InboxProps) {
  const { item: chosen = null } = useSearch();
  const setSearch = useSetSearch();
  const frame = useRef<HTMLDivElement>(null);
  const isNarrow = useWidth(frame) < BOTH_WIDTH;
  const all = useMemo(() => waiting.items.filter((item) => isIn(part, item)), [waiting.items, part]);
  // What comes while somebody reads is announced, whatever its place among the others.
  const { rows, news, show } = useSteady(all, idOf, true);
  const days = useMemo(() => byDay(rows.flatMap(({ row, isGone }) => (isGone ? [] : [row]))), [rows]);
  const items = useMemo(() => days.flatMap((day) => day.items), [days]);
  const ids = items.map((item) => item.id);
  const choose = (id: string | null) => setSearch({ item: id ?? undefined });
  const answers = useAnswers((item, decided) => {
    if (item.id === chosen) choose(nextOf(ids, item.id, decided));
  });

  const outcomes = answers.outcomesOf(items);
  // What is open stays open whatever comes and goes around it: the first one is chosen once.
  const first = ids.find((id) => !outcomes.has(id));
  const opensFirst = usePath() === "/inbox" && chosen === null && !isNarrow;
  useEffect(() => {
    if (!opensFirst || first === undefined) return;
    setFull(false);
    setSearch({ item: first });
  }, [opensFirst, first, setFull, setSearch]);

  const at = chosen === null ? -1 : ids.indexOf(chosen);
  const { shown, isCurrent, release } = useShown(chosen, items[at]);
  // A link can name a request's subject instead, or an item that is only announced as new.
  const linked = chosen !== null && at < 0 && !shown ? linkedItem(all, chosen)?.id : undefined;
  useEffect(() => {
    if (linked === undefined) return;
    if (linked === chosen) show();
    else setSearch({ item: linked });
  }, [linked, chosen, show, setSearch]);
  const place = useRef(0);
  useEffect(() => {
    if (at >= 0) place.current = at;
  }, [at]);
  const move = (step: 1 | -1) => {
    // Where one that has gone was, the next one is now.
    const to = at >= 0 ? at + step : step === 1 ? place.current : place.current - 1;
    const next = ids[Math.min(Math.max(to, 0), ids.length - 1)];
    if (next !== undefined) choose(next);
  };
  const isInSight = useOpen().current === null;
  const item = items[at];
  const canFill = !isNarrow && !!item && proposalOf(item) !== null;
  useCommands([
    isInSight && canFill && { title: isFull ? texts.backToList : texts.fullPage, keys: "f", run: () => setFull(!isFull) },
    isInSight && { title: texts.next, keys: "j", run: () => move(1) },
    isInSight && { title: texts.previous, keys: "k", run: () => move(-1) },
    isInSight && isNarrow && chosen !== null && { title: texts.backToList, keys: "escape", run: () => choose(null) },
  ]);

  const isListShown = items.length > 0 && (!(isNarrow || isFull) || chosen === null);
  const empty = <Nothing part={part} last={answers.last} />;
  const nothing = items.length === 0 ? empty : <Gone next={() => move(1)} />;
  const showNewer = (id: string) => {
    if (id === chosen) release();
    choose(id);
  };
  return (
    <div ref={frame} className="flex min-h-0 grow">
      {items.length === 0 && !shown ? (
        empty
      ) : (
        <>
          {isListShown && (
            <div className="relative flex min-h-0 w-full flex-col border-r min-[760px]:w-90 min-[760px]:shrink-0">
              <News count={news} show={show} className="absolute inset-x-0 top-1 z-10" />
              <ItemList
                days={days}
                chosen={chosen}
                outcomes={outcomes}
                hasMore={waiting.hasMore}
                choose={(id) => {
                  setFull(isNarrow || items.some((it) => it.id === id && proposalOf(it)));
                  choose(id);
                }}
              />
            </div>
          )}
          {(!isNarrow || chosen !== null) && (
            <div className="flex min-h-0 min-w-0 grow flex-col bg-surface">
              <PaneBar
                place={item ? texts.place(at + 1, items.length) : ""}
                outcome={answers.last}
                back={isNarrow ? () => choose(null) : isFull ? () => setFull(false) : null}
                fill={canFill && !isFull ? () => setFull(true) : null}
              />
              {shown ? (
                <ItemPane
                  key={versionOf(shown)}
                  item={shown}
                  isBusy={answers.isBusy}
                  answer={answers.answer}
                  show={showNewer}
                  outdated={!isCurrent && { newer: newerOf(all, shown), nothing }}
                />
              ) : (
                chosen !== null && nothing
              )}
            </div>
          )}
        </>
      )}
    </div>
  );
}

function Nothing({ part, last }: { part: string | undefined; last: string | null }) {
  const setSearch = useSetSearch();
  const showAll = <Button onClick={() => setSearch({ part: undefined })}>{texts.showAll}</Button>;
  return (
    <div className="flex grow items-center justify-center pb-16">
      {part ? (
        <EmptyState title={part === "snoozed" ? texts.emptySnoozed : texts.emptyPart} action={showAll} />
      ) : (
        <EmptyState title={texts.empty} command={questionCommand()}>
          {last === null ? texts.emptyBody : <Mark state="done" label={last} />}
        </EmptyState>
      )}
    </div>
  );
}

/** Somebody else was faster. What is open never turns into something else by itself. */
function Gone({ next }: { next: () => void }) {
  return (
    <EmptyState
      title={texts.gone}
      action={
        <Button keys="j" onClick={next}>
          {texts.next}
        </Button>
      }
    >
      {texts.goneBody}
    </EmptyState>
  );
}

function Loading() {
  return (
    <div className="flex grow">
      <div className="flex w-full flex-col min-[760px]:w-90 min-[760px]:border-r">
        {Array.from({ length: 8 }, (_, at) => (
          <div key={at} className="flex h-15 flex-col justify-center gap-2 border-b px-edge">
            <Skeleton width={`${50 + ((at * 23) % 40)}%`} height={12} />
            <Skeleton width="30%" height={10} />
          </div>
        ))}
      </div>
    </div>
  );
}
