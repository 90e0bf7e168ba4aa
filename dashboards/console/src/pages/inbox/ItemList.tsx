import { useVirtualizer } from "@tanstack/react-virtual";
import { useEffect, useMemo, useRef } from "react";
import { texts } from "@/texts/inbox";
import { Badge, cx, Mark, Money, Time, useNow } from "@/ui";
import { GoalVerdict, Size, Verdict } from "@/ui/proposal-marks";
import { type InboxItem, itemTitle, matterMark, matterWord, proposalFactsOf, repositoryOf } from "@/ui/waiting";
import { type Day, endsSoon } from "./order";

interface ItemListProps {
  days: readonly Day[];
  chosen: string | null;
  /** What was decided here, and how, until the list is loaded again. */
  outcomes: ReadonlyMap<string, string>;
  hasMore: boolean;
  choose: (id: string) => void;
}

type Entry = { day: Day["at"]; item?: undefined } | { day?: undefined; item: InboxItem };

const DAY_HEIGHT = 32;
const ITEM_HEIGHT = 60;
const FACTS_HEIGHT = 24;
const REPOSITORY_HEIGHT = 20;

function heightOf(item: InboxItem | undefined): number {
  if (!item) return DAY_HEIGHT;
  return ITEM_HEIGHT + (proposalFactsOf(item) ? FACTS_HEIGHT : 0) + (repositoryOf(item) ? REPOSITORY_HEIGHT : 0);
}

export function ItemList({ days, chosen, outcomes, hasMore, choose }: ItemListProps) {
  const scroller = useRef<HTMLDivElement>(null);
  const entries = useMemo<Entry[]>(
    () => days.flatMap((day) => [{ day: day.at }, ...day.items.map((item) => ({ item }))]),
    [days],
  );
  const count = entries.length - days.length;
  const virtualizer = useVirtualizer({
    count: entries.length,
    getScrollElement: () => scroller.current,
    estimateSize: (at) => heightOf(entries[at]?.item),
    getItemKey: (at) => entries[at]?.item?.id ?? entries[at]?.day ?? "soon",
    overscan: 10,
  });
  useEffect(() => virtualizer.measure(), [virtualizer, entries]);

  const place = entries.findIndex((entry) => entry.item?.id === chosen);
  const isFirst = useRef(true);
  useEffect(() => {
    if (place < 0) return;
    // With the first item its day is seen, too.
    virtualizer.scrollToIndex(place === 1 ? 0 : place);
    // What opens with the page takes no focus.
    const isOpening = isFirst.current;
    isFirst.current = false;
    if (isOpening) return;
    // After it is drawn. Whoever writes or presses a button elsewhere keeps the focus there.
    const frame = requestAnimationFrame(() => {
      const focused = document.activeElement;
      const isFree = focused === document.body || scroller.current?.contains(focused);
      const row = scroller.current?.querySelector<HTMLElement>("[aria-current=true]");
      if (isFree) row?.focus({ preventScroll: true });
    });
    return () => cancelAnimationFrame(frame);
    // Only when another one is chosen, not when the list changes around it.
    // eslint-disable-next-line react-hooks/exhaustive-deps
  }, [chosen, place < 0]);

  return (
    <div ref={scroller} className="scroll-slim min-h-0 grow overflow-y-auto">
      <ul
        aria-label={texts.list}
        className="relative"
        style={{ height: virtualizer.getTotalSize() }}
      >
        {virtualizer.getVirtualItems().map(({ index, key, start, size }) => {
          const { item, day } = entries[index] ?? {};
          return (
            <li
              key={key}
              className="absolute inset-x-0 top-0"
              style={{ height: size, transform: `translateY(${start}px)` }}
            >
              {day !== undefined && <DayHead at={day} />}
              {item && (
                <Row
                  item={item}
                  isChosen={item.id === chosen}
                  isReached={item.id === chosen || (place < 0 && index === 1)}
                  outcome={outcomes.get(item.id)}
                  choose={choose}
                />
              )}
            </li>
          );
        })}
      </ul>
      {hasMore && <p className="border-t px-edge py-3 text-xs text-muted">{texts.more(count)}</p>}
    </div>
  );
}

function DayHead({ at }: { at: Day["at"] }) {
  return (
    <div className="flex h-full items-end border-b px-edge pb-1 text-xs text-muted">
      {at === null ? texts.soon : texts.day(at, Date.now())}
    </div>
  );
}

interface RowProps {
  item: InboxItem;
  isChosen: boolean;
  /** Whether Tab comes to it: to one of all rows. */
  isReached: boolean;
  outcome: string | undefined;
  choose: (id: string) => void;
}

function Row({ item, isChosen, isReached, outcome, choose }: RowProps) {
  const isDecided = outcome !== undefined;
  const proposal = proposalFactsOf(item);
  const repository = repositoryOf(item);
  const cost = proposal?.cost_usd ?? item.cost_usd;
  return (
    <button
      type="button"
      aria-current={isChosen}
      tabIndex={isReached ? 0 : -1}
      onClick={() => choose(item.id)}
      className={cx(
        "flex size-full flex-col justify-center gap-1 border-b px-edge text-left -outline-offset-2",
        isChosen ? "bg-selected" : "hover:bg-hover",
      )}
    >
      <span className="flex w-full min-w-0 items-center gap-2 text-sm">
        <Mark state={isDecided ? "done" : matterMark(item)} title={matterWord(item)} />
        <span className={cx("min-w-0 grow truncate", isDecided ? "text-muted" : "font-medium")}>
          {itemTitle(item)}
        </span>
        {!!cost && <Money usd={cost} className="text-sm" />}
      </span>
      {repository && (
        <span className="flex w-full gap-2 pl-6 text-xs text-muted">
          <span className="grow basis-0 truncate">{repository}</span>
          {proposal?.goal && <Size {...proposal} />}
        </span>
      )}
      {proposal && (
        <span className="flex w-full min-w-0 items-center gap-2 pl-6 text-xs text-muted">
          {proposal.verdict && <Verdict verdict={proposal.verdict} />}
          {proposal.goal ? <GoalVerdict status={proposal.goal} /> : <Size {...proposal} />}
        </span>
      )}
      <span className="flex w-full min-w-0 items-center gap-2 pl-6 text-xs text-muted">
        <span className="min-w-0 truncate">{outcome ?? matterWord(item)}</span>
        {item.trust === "external" && <Badge tone="amber">{texts.external}</Badge>}
        <span className="ml-auto shrink-0">
          <When item={item} />
        </span>
      </span>
    </button>
  );
}

/** The moment that matters most about it. */
function When({ item }: { item: InboxItem }) {
  const now = useNow(false);
  const expires_at = (item.approval ?? item.question)?.expires_at;
  if (item.snoozed_until) {
    return (
      <>
        {texts.backAt} <Time at={item.snoozed_until} />
      </>
    );
  }
  if (!expires_at) return <Time at={item.since} />;
  const isLate = endsSoon(expires_at, now);
  return (
    <span className={cx(isLate && "font-medium text-person")}>
      {texts.endsIn} <Time at={expires_at} />
    </span>
  );
}
