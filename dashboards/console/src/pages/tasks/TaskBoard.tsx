import { useQueries, useQuery } from "@tanstack/react-query";
import { type ReactNode, useMemo } from "react";
import { apiQuery } from "@/api";
import { EntityLink, useKeys, useOpen, useSetSearch } from "@/app";
import { texts } from "@/texts/tasks";
import {
  Count,
  cx,
  ErrorState,
  formatCount,
  idOf,
  Mark,
  News,
  Skeleton,
  taskMark,
  taskWord,
  Time,
  useSteady,
} from "@/ui";
import { type BoardColumn, boardColumns, byColumn, statuses, type Task, type TaskQuery } from "./task";
import { PriorityBadge, TaskMarks, Wait } from "./TaskMarks";

/** So many cards of each status, the newest; the table has all. */
const CARDS = 40;

interface TaskBoardProps {
  /** Of the filters, all but the status. */
  query: Omit<TaskQuery, "status">;
  /** When there is no task; null: its columns say so. */
  empty: ReactNode;
}

/** Tasks by status. A card moves as soon as its task does. */
export function TaskBoard({ query, empty }: TaskBoardProps) {
  const lists = useQueries({
    queries: statuses.map((status) =>
      apiQuery("/api/tasks", { query: { ...query, status, limit: CARDS } }),
    ),
  });
  const { q, customer, conversation, since, until: _until, event: _event, ...countable } = query;
  const isCounted = !q && !since && !customer && !conversation;
  const counts = useQuery(apiQuery("/api/tasks/counts", { query: countable }));
  const loaded = lists.map((list) => list.data?.items);
  // A card is where its task says, not in the list that it came with.
  const columns = useMemo(
    () => byColumn(loaded.flatMap((items) => items ?? [])),
    // eslint-disable-next-line react-hooks/exhaustive-deps
    loaded,
  );
  const { current } = useOpen();
  useBoardKeys(current !== null);

  const failed = lists.find((list) => list.isError && list.data === undefined);
  if (failed) return <ErrorState error={failed.error} retry={() => void failed.refetch()} />;
  const isLoading = lists.every((list) => list.data === undefined);
  if (empty && loaded.every((items) => items?.length === 0)) return empty;
  return (
    <div
      data-flush
      className="scroll-slim flex min-h-0 grow snap-x scroll-px-edge gap-2 overflow-x-auto px-edge pb-3"
    >
      {boardColumns.map((column, at) => {
        if (column.isRare && !columns[at]?.length) return null;
        const counted = (isCounted ? counts.data : undefined)?.items.filter((it) => column.statuses.includes(it.status));
        return (
          <Column
            // With other filters these are other cards.
            key={[column.title, ...Object.values(query)].join(" ")}
            column={column}
            tasks={columns[at] ?? []}
            isLoading={isLoading}
            openId={current?.id}
            total={counted?.reduce((sum, it) => sum + it.tasks, 0)}
            isMore={counted?.some((it) => it.is_more)}
            hasMore={column.statuses.some(
              (status) => lists[statuses.indexOf(status)]?.data?.next_cursor,
            )}
          />
        );
      })}
    </div>
  );
}

/** Long titles get more room, so that all columns fit in a window of 1360 pixels. */
function widthOf({ title }: BoardColumn): string {
  return title.length > 16 ? "min-w-48" : title.length > 12 ? "min-w-40" : "min-w-32";
}

interface ColumnProps {
  column: BoardColumn;
  tasks: readonly Task[];
  isLoading: boolean;
  /** Whose drawer is open. */
  openId: string | undefined;
  /** How many tasks there are, as far as they were counted. */
  total: number | undefined;
  /** Whether there are more than that. */
  isMore: boolean | undefined;
  /** Whether there are more than these. */
  hasMore: boolean;
}

/** Where somebody points, cards keep their places: what comes is announced. */
function Column({ column, tasks, isLoading, openId, total, isMore, hasMore }: ColumnProps) {
  const setSearch = useSetSearch();
  const { rows: cards, news, show, watch } = useSteady(tasks, idOf);
  const showAll = () => setSearch({ view: "table", status: column.statuses[0] }, { push: true });
  return (
    <section
      ref={watch}
      aria-label={column.title}
      className={cx("flex grow basis-0 snap-start flex-col max-sm:min-w-[82vw]", widthOf(column))}
    >
      <header className="flex h-9 shrink-0 items-center gap-2 text-sm font-medium">
        <Mark state={column.state} label={column.title} />
        <span className="font-normal text-muted">
          <Count value={Math.max(total ?? 0, tasks.length)} />
          {(isMore ?? hasMore) && "+"}
        </span>
        <News count={news} show={show} className="ml-auto" />
      </header>
      <ul className="scroll-slim flex min-h-0 grow flex-col gap-2 overflow-y-auto rounded bg-sunken p-2">
        {isLoading && [0, 1, 2].map((it) => <Skeleton key={it} height={64} className="bg-hover" />)}
        {!isLoading && cards.length === 0 && (
          <li className="py-6 text-center text-sm text-muted">{texts.noCards}</li>
        )}
        {cards.map(({ row: task, isGone }) => (
          <Card
            key={task.id}
            task={task}
            isGone={isGone}
            isOpen={openId === task.id}
            hasMark={column.statuses.length > 1}
          />
        ))}
        {hasMore && (
          <li>
            <button
              type="button"
              className="w-full rounded py-2 text-sm text-accent-ink hover:bg-hover"
              onClick={showAll}
            >
              {total ? texts.allInTable(formatCount(total)) : texts.more}
            </button>
          </li>
        )}
      </ul>
    </section>
  );
}

interface CardProps {
  task: Task;
  /** Nothing is drawn in its place. */
  isGone: boolean;
  isOpen: boolean;
  /** Where its column has several states. */
  hasMark: boolean;
}

function Card({ task, isGone, isOpen, hasMark }: CardProps) {
  const isOver = task.finished_at !== null;
  return (
    <li
      aria-hidden={isGone}
      className={cx("[contain-intrinsic-height:72px] [content-visibility:auto]", isGone && "invisible")}
    >
      <EntityLink
        kind="task"
        id={task.id}
        isTitle
        isOpen={isOpen}
        className={cx(
          "flex flex-col gap-1 border bg-surface px-3 py-2 text-sm transition-colors",
          isOpen ? "border-accent" : "hover:border-line-strong",
        )}
      >
        <span className="line-clamp-2 leading-snug break-words">{task.title}</span>
        <Wait task={task} />
        <span className="flex min-w-0 flex-wrap items-center gap-x-2 text-xs text-muted">
          <span className="flex min-w-0 items-center gap-2 overflow-hidden">
            {hasMark && <Mark state={taskMark(task.status)} title={taskWord(task.status)} />}
            <PriorityBadge task={task} />
            <TaskMarks withoutWait task={task} />
          </span>
          <span className="ml-auto shrink-0">
            <Time at={isOver ? task.finished_at : task.created_at} />
          </span>
        </span>
      </EntityLink>
    </li>
  );
}

/** `j` and `k` go through the cards of a column, `h` and `l` from one to the next; an open drawer follows. */
function useBoardKeys(isOpen: boolean): void {
  const go = (right: number, down: number) => {
    const columns = [...document.querySelectorAll("main section")]
      .map((column) => [...column.querySelectorAll<HTMLElement>("li:not([aria-hidden=true]) a")])
      .filter((cards) => cards.length > 0);
    const isHere = (card: HTMLElement) =>
      isOpen ? card.ariaCurrent === "true" : card === document.activeElement;
    const x = columns.findIndex((cards) => cards.some(isHere));
    const y = columns[x]?.findIndex(isHere) ?? 0;
    const column = columns[Math.max(x + right, 0)];
    const card = column?.[x === -1 ? 0 : Math.min(y + down, column.length - 1)];
    if (isOpen) card?.click();
    else card?.focus();
  };
  useKeys({
    j: () => go(0, 1),
    k: () => go(0, -1),
    l: () => go(1, 0),
    h: () => go(-1, 0),
  });
}
