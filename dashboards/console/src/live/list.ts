import { type InfiniteData, queryOptions, useInfiniteQuery } from "@tanstack/react-query";
import { useCallback, useEffect, useMemo, useRef, useState } from "react";
import { api } from "@/api/client";
import { ApiError } from "@/api/problem";
import { queryClient, queryKey, resourceOf } from "@/api/queries";
import type { Answer, Optional, PathOf, Request } from "@/api/types";
import { type Change, matches, merged, type Row } from "./change";
import { useConnection } from "./connection";
import { useLive, withLaterChanges } from "./live";
import { tableOf } from "./tables";

const PAGE_ROWS = 100;
/** As the API allows for a page. */
const MOST_ROWS = 200;
const POLL_MS = 5_000;
/** How often the head of a list is asked for whose rows no published table tells of. */
const UNTOLD_MS = 15_000;

interface Page<T> {
  items: T[];
  next_cursor?: string | null;
}

/** The paths that answer lists in pages. */
export type ListPath = {
  [P in PathOf<"get">]: Answer<P, "get"> extends Page<unknown> ? P : never;
}[PathOf<"get">];

export type RowOf<P extends ListPath> = Answer<P, "get"> extends Page<infer T> ? T : never;

/** What `DataTable` draws. */
export interface List<T> {
  rows: T[];
  isLoading: boolean;
  error: Error | null;
  retry: () => void;
  hasMore: boolean;
  isLoadingMore: boolean;
  /** The next page was refused: it is asked for again when somebody wants it, not by itself. */
  isStuck: boolean;
  loadMore: () => void;
  /** How many rows there are that are not shown yet. */
  news: number;
  showNews: () => void;
  /** Whether filters leave rows out. */
  isFiltered: boolean;
}

/** An array as a list: nothing more to load, nothing new. */
export function fixedList<T>(rows: readonly T[], isFiltered = false): List<T> {
  const nothing = () => undefined;
  return {
    rows: [...rows],
    isLoading: false,
    error: null,
    retry: nothing,
    hasMore: false,
    isLoadingMore: false,
    isStuck: false,
    loadMore: nothing,
    news: 0,
    showNews: nothing,
    isFiltered,
  };
}

/** One row of a page of a list, where the API has no address for a row alone. */
export function rowOf<T extends { id: unknown }>(page: { items: T[] }, id: string): T {
  const row = page.items.find((it) => String(it.id) === id);
  if (row) return row;
  throw new ApiError(404, { code: "not_found", detail: "it is no longer there" });
}

/** Options for `useQuery`: a list of the API from its first page to its last, for who draws it whole. */
export function wholeList<P extends ListPath>(path: P, ...given: Optional<Request<P, "get">>) {
  const request = given[0] as { path?: Row; query?: Row } | undefined;
  return queryOptions<RowOf<P>[], ApiError>({
    queryKey: [...queryKey(path, request), "whole"],
    queryFn: async ({ signal }) => {
      const read = api.get as unknown as (path: P, wish: object) => Promise<Page<RowOf<P>>>;
      const rows: RowOf<P>[] = [];
      let cursor: string | null | undefined;
      do {
        const query = { ...request?.query, limit: MOST_ROWS, cursor };
        const page = await read(path, { path: request?.path, query, signal });
        rows.push(...page.items);
        cursor = page.next_cursor;
      } while (cursor);
      return rows;
    },
  });
}

/**
 * A list of the API, page by page. Rows that are shown change in place; new ones are counted, and shown when
 * `showNews` is called.
 */
export function useList<P extends ListPath>(path: P, ...given: Optional<Request<P, "get">>): List<RowOf<P>> {
  const request = given[0] as { path?: Row; query?: Row } | undefined;
  const key = useMemo(
    () => [...queryKey(path, request), "pages"],
    // What is asked for is plain data: the same text is the same wish.
    // eslint-disable-next-line react-hooks/exhaustive-deps
    [path, JSON.stringify(request)],
  );
  const load = useCallback(
    (cursor: string | null, signal?: AbortSignal) => {
      const query = { limit: PAGE_ROWS, ...(key[2] as typeof request)?.query, cursor };
      const wish = { path: (key[2] as typeof request)?.path, query, signal };
      const read = api.get as unknown as (path: P, wish: object) => Promise<Page<RowOf<P>>>;
      return withLaterChanges(tableOf(resourceOf(path)), read(path, wish));
    },
    [path, key],
  );
  const pages = useInfiniteQuery<Page<RowOf<P>>, ApiError, InfiniteData<Page<RowOf<P>>>, unknown[], string | null>({
    queryKey: key,
    queryFn: ({ pageParam, signal }) => load(pageParam, signal),
    initialPageParam: null,
    getNextPageParam: (last) => last.next_cursor ?? null,
    // Whoever comes back sees what was there, and is told what is new.
    refetchOnWindowFocus: false,
    meta: { isPaged: true },
  });
  const rows = useMemo(() => pages.data?.pages.flatMap((page) => page.items) ?? [], [pages.data]);
  const news = useNews(path, key, pages.data && (rows as Row[]), pages.hasNextPage, load);

  const showNews = useCallback(() => {
    const show = (first: Page<RowOf<P>>) => {
      queryClient.setQueryData(key, { pages: [first], pageParams: [null] });
      news.forget();
    };
    // Without an answer they are still to be shown: the frame says that the connection is lost.
    void load(null).then(show, () => undefined);
  }, [key, load, news]);
  const isFirst = rows.length === 0 && news.count > 0;
  useEffect(() => {
    // There is nothing that they could move.
    if (isFirst) showNews();
  }, [isFirst, showNews]);
  return {
    rows,
    isLoading: pages.isPending,
    error: pages.isError && rows.length === 0 ? pages.error : null,
    retry: () => void pages.refetch(),
    hasMore: pages.hasNextPage,
    isLoadingMore: pages.isFetchingNextPage,
    isStuck: pages.isFetchNextPageError,
    loadMore: () => void pages.fetchNextPage(),
    news: isFirst ? 0 : news.count,
    showNews,
    isFiltered: hasFilter(request?.query),
  };
}

function hasFilter(query: Row | undefined): boolean {
  return Object.values(query ?? {}).some((value) => value !== undefined);
}

/** After a change that may concern a filtered list, its head is asked for; at most this often. */
const LOOK_MS = 2_000;

const nobody: ReadonlySet<string> = new Set();

/** Counts rows that belong to a list and are not in it: as they come, or by asking for its head. */
function useNews(
  path: string,
  key: readonly unknown[],
  /** Undefined while they are loading. */
  rows: readonly Row[] | undefined,
  hasMore: boolean,
  load: (cursor: null) => Promise<Page<unknown>>,
) {
  // Of this list: with other filters it is another one.
  const [unseen, setUnseen] = useState({ key, ids: nobody });
  const ids = unseen.key === key ? unseen.ids : nobody;
  const known = useRef({ key, rows, hasMore, ids });
  useEffect(() => {
    known.current = { key, rows, hasMore, ids };
  });
  const put = useCallback(
    (change: (ids: ReadonlySet<string>) => ReadonlySet<string>) =>
      setUnseen((before) => {
        const now = before.key === key ? before.ids : nobody;
        const next = change(now);
        const isSame = next === now || (next.size === 0 && now.size === 0);
        return isSame ? before : { key, ids: next };
      }),
    [key],
  );

  /** `isLate`: what happened before was told to nobody, so rows may have left, too. */
  const look = useCallback(
    async (isLate: boolean) => {
      const now = () => known.current;
      if (document.hidden || !now().rows) return;
      const earlier = now().ids;
      const head = await load(null).catch(() => null);
      const { key: shown, rows, hasMore } = now();
      if (!head || !rows || shown !== key) return;
      const items = head.items as Row[];
      patchRows(path, items);
      if (isLate) dropRows(key, missing(rows, items));
      // Rows that were announced during the request may be missing from its response.
      put((latest) => new Set([...newIn(items, rows, hasMore), ...[...latest].filter((id) => !earlier.has(id))]));
    },
    [load, path, key, put],
  );
  const soon = useRef<ReturnType<typeof setTimeout>>(undefined);
  useEffect(
    () => () => {
      clearTimeout(soon.current);
      soon.current = undefined;
    },
    [look],
  );

  const { query } = key[2] as { query?: Row };
  const onChange = ({ id, type, row }: Change) => {
    if (type === "DELETE") {
      put((before) => (before.has(id) ? new Set([...before].filter((it) => it !== id)) : before));
    } else if (hasFilter(query)) {
      // Whether it has just come in, or was there all the time further down, only the API knows.
      if (!ids.has(id) && (!matches(row, query) || isIn(known.current.rows, id))) return;
      soon.current ??= setTimeout(() => {
        soon.current = undefined;
        void look(false);
      }, LOOK_MS);
    } else if (type === "INSERT") {
      put((before) => new Set(before).add(id));
    }
  };
  // A list of something within a row, such as its history, has none of the table's rows.
  const isWithin = path.includes("{");
  const table = isWithin ? null : tableOf(resourceOf(path));
  // What changed before changes came, or while none did.
  useLive(table, onChange, () => void look(true));

  const { state } = useConnection();
  const isSilent = state === "polling" || state === "lost";
  // Sums have no ids: who shows them asks for all of them again.
  const isUntold = table === null && !isWithin && (rows?.every((row) => "id" in row) ?? false);
  const pause = isUntold ? UNTOLD_MS : table !== null && isSilent ? POLL_MS : null;
  useEffect(() => {
    if (pause === null) return;
    const interval = setInterval(() => void look(true), pause);
    return () => clearInterval(interval);
  }, [pause, look]);

  const forget = useCallback(() => put(() => nobody), [put]);
  // Some have come into the list by other ways: with the next page, or after something that was done here.
  const count = useMemo(() => {
    if (ids.size === 0) return 0;
    return ids.size - (rows ?? []).filter((row) => ids.has(String(row.id))).length;
  }, [ids, rows]);
  return useMemo(() => ({ count, forget }), [count, forget]);
}

function isIn(rows: readonly Row[] | undefined, id: string): boolean {
  return rows?.some((row) => row.id === id) ?? false;
}

/**
 * The rows of a list's head that are new to those who see `rows`. What comes after the last one that both have
 * may be a page that was not loaded yet.
 */
export function newIn(head: readonly Row[], rows: readonly Row[], hasMore: boolean): ReadonlySet<string> {
  const ids = new Set(rows.map((row) => row.id));
  const last = head.findLastIndex((row) => ids.has(row.id));
  const end = hasMore && last !== -1 ? last : head.length;
  return new Set(head.slice(0, end).flatMap((row) => (ids.has(row.id) ? [] : [String(row.id)])));
}

/** The rows that have left a list since, as far down as its head goes. */
export function missing(rows: readonly Row[], head: readonly Row[]): ReadonlySet<unknown> {
  const ids = new Set(head.map((row) => row.id));
  const end = rows.findLastIndex((row) => ids.has(row.id));
  return new Set(rows.slice(0, end + 1).flatMap((row) => (ids.has(row.id) ? [] : [row.id])));
}

function dropRows(key: readonly unknown[], gone: ReadonlySet<unknown>): void {
  if (gone.size === 0) return;
  const left = (page: Page<unknown>) => ({
    ...page,
    items: page.items.filter((row) => !hasId(row) || !gone.has(row.id)),
  });
  queryClient.setQueryData<InfiniteData<Page<unknown>>>(
    key,
    (data) => data && { ...data, pages: data.pages.map(left) },
  );
}

/** Puts rows, as the API has just answered them, wherever they are shown. */
export function patchRows(path: string, rows: readonly unknown[]): void {
  const fresh = new Map(rows.filter(hasId).map((row) => [row.id, row]));
  if (fresh.size === 0) return;
  const renew = <T>(row: T): T => {
    const news = hasId(row) ? fresh.get(row.id) : undefined;
    if (!news) return row;
    return merged(row as Row, { table: "tasks", type: "UPDATE", id: news.id, row: news }) as T;
  };
  const lists = { queryKey: [resourceOf(path)], predicate: (it: { meta?: object }) => isPaged(it) };
  queryClient.setQueriesData<InfiniteData<Page<unknown>>>(
    lists,
    (data) =>
      data && {
        ...data,
        pages: data.pages.map((page) => ({ ...page, items: page.items.map(renew) })),
      },
  );
}

function isPaged({ meta }: { meta?: object }): boolean {
  return meta !== undefined && "isPaged" in meta;
}

function hasId(row: unknown): row is Row & { id: string } {
  return typeof row === "object" && row !== null && "id" in row && typeof row.id === "string";
}
