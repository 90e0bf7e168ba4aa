import { useVirtualizer } from "@tanstack/react-virtual";
import { ArrowDown, ArrowUp, X } from "lucide-react";
import {
  memo,
  type MouseEvent,
  type ReactNode,
  type RefObject,
  useEffect,
  useMemo,
  useRef,
  useState,
} from "react";
import { useCan } from "@/api/roles";
import { cx } from "@/lib/cx";
import { useKeys } from "@/lib/keys";
import type { List } from "@/live/list";
import { EntityLink, wantsTab } from "@/routing/links";
import { useOpen } from "@/routing/open";
import { useSearch, useSetSearch } from "@/routing/url";
import { texts } from "@/texts/ui";
import { Button, IconButton } from "./button";
import { Checkbox } from "./choice";
import { fittingColumns } from "./fitting-columns";
import { News } from "./news";
import { EmptyState, ErrorState, Skeleton } from "./states";
import { useWidth } from "./use-width";

export interface Column<T> {
  id: string;
  header: string;
  cell: (row: T) => ReactNode;
  /** As in CSS grids: "120px", "minmax(200px, 1fr)". */
  width: string;
  align?: "right";
  /** Left out where the table is narrower, in pixels, or where the columns would not fit. */
  from?: number;
  /** Where it stands on a phone: the row's first line, its second, or nowhere. */
  phone?: "title" | "detail";
  /** Sorts by it, when all rows are there. */
  sort?: (row: T) => string | number | null | undefined;
}

type Tone = "failed" | "person" | undefined;

export interface DataTableProps<T extends { id: string }> {
  list: List<T>;
  columns: readonly Column<T>[];
  /** The kind of thing that a row is: "task". Its drawer opens by click and Enter. */
  opens?: string | ((row: T) => string);
  /** The buttons for selected rows, all of them for supervisors. `clear` ends the selection. */
  bulk?: (rows: T[], clear: () => void) => ReactNode;
  /** When there is nothing, and no filter is on. */
  empty: ReactNode;
  compact?: boolean;
  /** A line at its left edge. */
  rowTone?: (row: T) => Tone;
  label?: string;
}

const PHONE_WIDTH = 640;
const HEIGHT = { normal: 36, compact: 28, phone: 60 };
/** So many rows before the end, the next page is asked for. */
const AHEAD = 30;

/** All rows of a list, of which those in sight are drawn. Takes the height that it is given. */
export function DataTable<T extends { id: string }>(props: DataTableProps<T>) {
  const { list, columns, opens, bulk, compact = false, rowTone, label } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const width = useWidth(scroller);
  const isPhone = width < PHONE_WIDTH;
  const shown = useMemo(
    () => (isPhone ? columns.filter((column) => column.phone) : fittingColumns(columns, width)),
    [columns, isPhone, width],
  );
  const { rows, sort, setSort } = useSorted(list, columns);
  const selection = useSelection(rows);
  const kindOf = (row: T) => (typeof opens === "function" ? opens(row) : opens);
  const active = useActive(rows, kindOf, scroller);
  // Who could do nothing with a selection makes none.
  const isSelectable = useCan()("supervisor") && bulk !== undefined && !isPhone;

  const virtualizer = useVirtualizer({
    count: rows.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => HEIGHT[isPhone ? "phone" : compact ? "compact" : "normal"],
    getItemKey: (at) => rows[at]?.id ?? at,
    overscan: 12,
  });
  useEffect(() => virtualizer.measure(), [virtualizer, isPhone, compact]);
  const items = virtualizer.getVirtualItems();
  const last = items.at(-1)?.index ?? 0;
  const { hasMore, isLoadingMore, isStuck, loadMore } = list;
  useEffect(() => {
    if (hasMore && !isLoadingMore && !isStuck && last >= rows.length - AHEAD) loadMore();
  }, [hasMore, isLoadingMore, isStuck, loadMore, last, rows.length]);

  useKeys({
    j: () => active.move(1, (at) => virtualizer.scrollToIndex(at)),
    k: () => active.move(-1, (at) => virtualizer.scrollToIndex(at)),
    ...(opens && { enter: active.enter }),
    ...(isSelectable && {
      x: () => {
        const id = active.meant();
        if (id !== null) selection.toggle(id);
      },
    }),
  });

  const widths = [isSelectable && "28px", ...shown.map((column) => column.width)];
  const template = widths.filter(Boolean).join(" ");
  const selected = rows.filter((row) => selection.ids.has(row.id));
  const acts = { choose: active.choose, toggle: selection.toggle, extend: selection.extend };
  const latest = useRef<Acts>(acts);
  useEffect(() => {
    latest.current = acts;
  });

  return (
    <div data-flush className="relative flex min-h-72 grow basis-0 flex-col border-t">
      <News
        count={list.news}
        show={() => {
          list.showNews();
          scroller.current?.scrollTo({ top: 0 });
        }}
      />
      <div
        ref={scroller}
        // Without rows it is no table, but what says so.
        {...(rows.length > 0 && {
          role: "table",
          "aria-label": label,
          "aria-rowcount": list.hasMore ? -1 : rows.length,
        })}
        aria-busy={list.isLoading}
        className="min-h-0 grow overflow-auto scroll-slim"
      >
        {!isPhone && rows.length > 0 && (
          <div role="rowgroup" className="sticky top-0 z-[5]">
            <div
              role="row"
              style={{ gridTemplateColumns: template }}
              className="group grid h-8 items-center gap-3 border-b bg-canvas px-edge text-xs text-muted"
            >
              {isSelectable && (
                <div role="columnheader" className={cx("flex", reveal(selected.length > 0))}>
                  <Checkbox
                    aria-label={texts.selectAll}
                    value={selected.length === rows.length}
                    onChange={(isOn) => selection.set(isOn ? rows.map((row) => row.id) : [])}
                  />
                </div>
              )}
              {shown.map((column) => (
                <Header
                  key={column.id}
                  column={column}
                  direction={sort?.id === column.id ? sort.direction : null}
                  onSort={list.hasMore || !column.sort ? undefined : () => setSort(column.id)}
                />
              ))}
            </div>
          </div>
        )}
        {rows.length === 0 ? (
          <Nothing list={list} empty={props.empty} />
        ) : (
          <div role="rowgroup" className="relative" style={{ height: virtualizer.getTotalSize() }}>
            {items.map((item) => {
              const row = rows[item.index];
              if (!row) return null;
              const isActive = row.id === active.id;
              return (
                <Row
                  key={item.key}
                  row={row}
                  index={item.index}
                  start={item.start}
                  height={item.size}
                  columns={shown}
                  template={isPhone ? null : template}
                  opens={kindOf(row)}
                  tone={rowTone?.(row)}
                  isActive={isActive}
                  isSelected={selection.ids.has(row.id)}
                  isSelectable={isSelectable}
                  isSelecting={selected.length > 0}
                  acts={latest}
                />
              );
            })}
          </div>
        )}
      </div>
      {rows.length > 0 && (
        <div role="status" className="tabular flex h-7 shrink-0 items-center border-t px-edge text-xs text-muted">
          {list.isLoadingMore
            ? texts.loadingMore
            : list.hasMore
              ? texts.someRows(rows.length)
              : texts.all(rows.length)}
          {isStuck && !isLoadingMore && (
            <button type="button" onClick={loadMore} className="ml-2 rounded text-accent-ink hover:underline">
              {texts.retry}
            </button>
          )}
        </div>
      )}
      {selected.length > 0 && bulk && (
        <div className="pointer-events-none absolute inset-x-0 bottom-10 z-10 flex justify-center px-4">
          <div className="pointer-events-auto flex flex-wrap items-center gap-2 rounded bg-raised py-2 pr-2 pl-3 text-sm shadow-float appears">
            <span className="tabular text-muted">{texts.selected(selected.length)}</span>
            {bulk(selected, selection.clear)}
            <IconButton icon={X} size="sm" label={texts.clearSelection} onClick={selection.clear} />
          </div>
        </div>
      )}
    </div>
  );
}

/** What a press on a row does. */
interface Acts {
  choose: (id: string) => void;
  toggle: (id: string) => void;
  extend: (id: string) => void;
}

interface RowProps<T> {
  row: T;
  index: number;
  /** From the top of all rows. */
  start: number;
  height: number;
  columns: readonly Column<T>[];
  /** Of its grid; null on a phone, where it has two lines. */
  template: string | null;
  opens: string | undefined;
  tone: Tone;
  isActive: boolean;
  isSelected: boolean;
  isSelectable: boolean;
  /** Whether any row is selected. */
  isSelecting: boolean;
  /** As they are when somebody presses. */
  acts: RefObject<Acts>;
}

function RowView<T extends { id: string }>(props: RowProps<T>) {
  const { row, index, columns, template, opens, tone, isActive, isSelected, isSelectable, acts } = props;
  const isPhone = template === null;
  return (
    // Keys are heard by the table: see useKeys above.
    // eslint-disable-next-line jsx-a11y/click-events-have-key-events
    <div
      role="row"
      aria-rowindex={index + 2}
      aria-selected={isSelected}
      data-row={row.id}
      tabIndex={-1}
      onClick={(event) => {
        if (isControl(event) || window.getSelection()?.toString()) return;
        if (event.shiftKey && isSelectable) acts.current.extend(row.id);
        else if (!wantsTab(event)) acts.current.choose(row.id);
      }}
      style={{
        ...(template !== null && { gridTemplateColumns: template }),
        height: props.height,
        transform: `translateY(${props.start}px)`,
      }}
      className={cx(
        "group absolute inset-x-0 top-0 border-b px-edge text-sm",
        isPhone ? "flex flex-col justify-center gap-1" : "grid items-center gap-3",
        opens && "cursor-pointer hover:bg-hover",
        // The cells would cut the ring of the link that has the focus.
        "-outline-offset-2 outline-accent-ink has-[[data-title]:focus-visible]:outline-2",
        (isActive || isSelected) && "bg-selected hover:bg-selected",
        tone === "failed" && "shadow-[inset_2px_0_0_var(--failed)]",
        tone === "person" && "shadow-[inset_2px_0_0_var(--person)]",
      )}
    >
      {isSelectable && (
        <div role="cell" className={cx("flex", reveal(props.isSelecting))}>
          <Checkbox
            aria-label={texts.select}
            value={isSelected}
            onChange={() => acts.current.toggle(row.id)}
          />
        </div>
      )}
      {isPhone ? (
        <PhoneCells row={row} columns={columns} opens={opens} />
      ) : (
        columns.map((column, at) => (
          <div
            key={column.id}
            role="cell"
            className={cx(
              "flex min-w-0 items-center truncate",
              column.align === "right" && "tabular justify-end text-right",
            )}
          >
            {at === 0 && opens ? (
              <Title kind={opens} id={row.id} isReached={isActive || index === 0}>
                {column.cell(row)}
              </Title>
            ) : (
              column.cell(row)
            )}
          </div>
        ))
      )}
    </div>
  );
}

/** Drawn again when it changes, not with each step of scrolling. */
const Row = memo(RowView) as typeof RowView;

/** Boxes are there when somebody may want one. */
function reveal(isSelecting: boolean): string {
  const hidden = "opacity-0 group-hover:opacity-100 focus-within:opacity-100 pointer-coarse:opacity-100";
  return isSelecting ? "" : hidden;
}

/** The row's way by Tab: one of the table's rows is reached, `j` and `k` go on from there. */
function Title(props: { kind: string; id: string; isReached: boolean; children: ReactNode }) {
  return (
    <EntityLink
      kind={props.kind}
      id={props.id}
      tabIndex={props.isReached ? 0 : -1}
      isTitle
      className="flex items-center outline-none"
    >
      {props.children}
    </EntityLink>
  );
}

interface PhoneCellsProps<T> {
  row: T;
  columns: readonly Column<T>[];
  opens: string | undefined;
}

function PhoneCells<T extends { id: string }>({ row, columns, opens }: PhoneCellsProps<T>) {
  const title = columns.filter((column) => column.phone === "title");
  const details = columns.filter((column) => column.phone === "detail");
  return (
    <>
      <div role="cell" className="flex min-w-0 items-center gap-2 truncate">
        {title.map((column) => (
          <span key={column.id} className="flex min-w-0 items-center truncate">
            {opens ? (
              <Title kind={opens} id={row.id} isReached>
                {column.cell(row)}
              </Title>
            ) : (
              column.cell(row)
            )}
          </span>
        ))}
      </div>
      <div role="cell" className="flex min-w-0 items-center gap-3 truncate text-xs text-muted">
        {details.map((column) => (
          <span key={column.id} className="flex min-w-0 items-center truncate empty:hidden">
            {column.cell(row)}
          </span>
        ))}
      </div>
    </>
  );
}

interface HeaderProps<T> {
  column: Column<T>;
  direction: 1 | -1 | null;
  onSort: (() => void) | undefined;
}

function Header<T>({ column, direction, onSort }: HeaderProps<T>) {
  const look = cx("flex items-center gap-1 truncate", column.align === "right" && "justify-end");
  const order = direction === 1 ? "ascending" : direction === -1 ? "descending" : undefined;
  return (
    <div role="columnheader" aria-sort={order} className={look}>
      {onSort ? (
        <button type="button" onClick={onSort} className={cx(look, "rounded hover:text-ink")}>
          {column.header}
          {direction === 1 && <ArrowUp aria-hidden className="size-3" />}
          {direction === -1 && <ArrowDown aria-hidden className="size-3" />}
        </button>
      ) : (
        column.header
      )}
    </div>
  );
}

function Nothing({ list, empty }: { list: List<unknown>; empty: ReactNode }) {
  const search = useSearch();
  const setSearch = useSetSearch();
  if (list.error) return <ErrorState error={list.error} retry={list.retry} />;
  if (list.isLoading) {
    return (
      <div role="status" aria-label={texts.loading}>
        {Array.from({ length: 12 }, (_, at) => (
          <div key={at} className="flex h-9 items-center gap-6 border-b px-4">
            <Skeleton width={`${30 + ((at * 17) % 30)}%`} height={12} />
            <Skeleton width="10%" height={12} className="ml-auto" />
          </div>
        ))}
      </div>
    );
  }
  if (!list.isFiltered) return empty;
  const clear = () => {
    const names = Object.keys(search).filter((name) => name !== "open" && name !== "view");
    setSearch(Object.fromEntries(names.map((name) => [name, undefined])));
  };
  return (
    <EmptyState
      title={texts.nothingMatches}
      action={<Button onClick={clear}>{texts.clearFilters}</Button>}
    />
  );
}

/** Whether a click is for something in the row, not for the row. */
function isControl({ target, currentTarget }: MouseEvent): boolean {
  const control = (target as Element).closest("a, button, input, label, [role=checkbox]");
  return control !== null && currentTarget.contains(control);
}

function useSorted<T>(list: List<T>, columns: readonly Column<T>[]) {
  const [sort, setSort] = useState<{ id: string; direction: 1 | -1 } | null>(null);
  const by = list.hasMore ? undefined : columns.find((column) => column.id === sort?.id)?.sort;
  const direction = sort?.direction ?? 1;
  const rows = useMemo(() => {
    if (!by) return list.rows;
    const compare = (one: T, other: T) => compareValues(by(one), by(other)) * direction;
    return [...list.rows].sort(compare);
  }, [list.rows, by, direction]);
  const next = (id: string) =>
    setSort((before) => {
      if (before?.id !== id) return { id, direction: 1 };
      return before.direction === 1 ? { id, direction: -1 } : null;
    });
  return { rows, sort, setSort: next };
}

type Value = string | number | null | undefined;

/** What is unknown comes last. */
export function compareValues(one: Value, other: Value): number {
  if (one === other) return 0;
  if (one === null || one === undefined) return 1;
  if (other === null || other === undefined) return -1;
  return one < other ? -1 : 1;
}

function useSelection(rows: readonly { id: string }[]) {
  const [ids, setIds] = useState<ReadonlySet<string>>(new Set());
  const latest = useRef<string | null>(null);
  const toggle = (id: string) => {
    latest.current = id;
    const next = new Set(ids);
    if (!next.delete(id)) next.add(id);
    setIds(next);
  };
  return {
    ids,
    toggle,
    set: (all: string[]) => setIds(new Set(all)),
    clear: () => setIds(new Set()),
    /** From the one before to this one. */
    extend: (id: string) => {
      const places = [latest.current, id].map((it) => rows.findIndex((row) => row.id === it));
      const [from = 0, to = 0] = places.sort((one, other) => one - other);
      const between = from < 0 ? [id] : rows.slice(from, to + 1).map((row) => row.id);
      setIds(new Set([...ids, ...between]));
    },
  };
}

/** The row that keys speak of. An open drawer goes along with it. */
function useActive<T extends { id: string }>(
  rows: readonly T[],
  kindOf: (row: T) => string | undefined,
  scroller: { current: HTMLElement | null },
) {
  const { current, open, openPage } = useOpen();
  const [chosen, setChosen] = useState<string | null>(null);
  const kindAt = (id: string) => {
    // A row that has left the list can still be open.
    const row = rows.find((it) => it.id === id) ?? rows[0];
    return row && kindOf(row);
  };
  const opened = current && current.kind === kindAt(current.id) ? current.id : null;
  const id = opened ?? chosen;
  const choose = (next: string) => {
    setChosen(next);
    const kind = kindAt(next);
    if (kind) open(kind, next);
  };
  /** Who comes by Tab has chosen none yet: the row with the focus is meant. */
  const meant = () => document.activeElement?.closest<HTMLElement>("[data-row]")?.dataset.row ?? id;
  return {
    id,
    choose,
    meant,
    move: (step: number, scrollTo: (at: number) => void) => {
      const at = rows.findIndex((row) => row.id === id);
      const to = at === -1 ? 0 : Math.min(Math.max(at + step, 0), rows.length - 1);
      const next = rows[to];
      if (!next) return;
      scrollTo(to);
      setChosen(next.id);
      if (opened !== null) choose(next.id);
      // After it is drawn.
      requestAnimationFrame(() => {
        const row = `[data-row="${CSS.escape(next.id)}"]`;
        const link = scroller.current?.querySelector<HTMLElement>(`${row} a`);
        // The focus may be in what is open; where it is on a row, it goes along.
        const isHere = scroller.current?.contains(document.activeElement);
        if (opened === null || isHere) link?.focus({ preventScroll: true });
      });
    },
    enter: () => {
      const next = meant();
      if (next === null) return;
      if (current && opened === next) openPage(current.kind, next);
      else choose(next);
    },
  };
}
