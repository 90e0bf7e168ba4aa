import type { RealtimeChannel } from "@supabase/supabase-js";
import type { Query } from "@tanstack/react-query";
import { useEffect, useRef } from "react";
import { queryClient } from "@/api/queries";
import { type Change, changeOf, matches, patched, type Row, shows } from "./change";
import { connectionNow, setJoined, settle } from "./connection";
import { canFollow, socket } from "./socket";
import { type LiveTable, liveTables, shownBy, tablesFor } from "./tables";

/** How often what is seen is asked for again: after changes, and without realtime. */
const REFETCH_MS = 1_000;
const POLL_MS = 5_000;
/** A page that comes back at once keeps its channel. */
const LINGER_MS = 10_000;

interface Listener {
  onChange: (change: Change) => void;
  /** Changes come from now on. Those before it were told to nobody. */
  onJoined?: () => void;
}

interface Followed {
  /** Null until the socket's code is there. */
  channel: RealtimeChannel | null;
  isJoined: boolean;
  listeners: Set<Listener>;
  leaving: ReturnType<typeof setTimeout> | undefined;
}

const followed = new Map<LiveTable, Followed>();

/** Calls back for each change of a table, and keeps the cached rows current. */
export function follow(table: LiveTable, listener: Listener): () => void {
  const existing = followed.get(table);
  const entry = existing ?? join(table);
  clearTimeout(entry.leaving);
  entry.listeners.add(listener);
  return () => {
    entry.listeners.delete(listener);
    if (entry.listeners.size > 0) return;
    entry.leaving = setTimeout(() => leave(table, entry), LINGER_MS);
  };
}

function join(table: LiveTable): Followed {
  const entry: Followed = {
    channel: null,
    isJoined: false,
    listeners: new Set(),
    leaving: undefined,
  };
  followed.set(table, entry);
  if (canFollow()) connect(table, entry);
  return entry;
}

function connect(table: LiveTable, entry: Followed): void {
  void socket().then((client) => {
    if (followed.get(table) === entry) entry.channel = subscribe(client.channel(`console:${table}`), table, entry);
  });
}

/**
 * SUBSCRIBED only says that the channel is joined. A `system` message says later whether changes flow, and
 * again if they stop.
 */
function subscribe(channel: RealtimeChannel, table: LiveTable, entry: Followed): RealtimeChannel {
  const wanted = { event: "*", schema: "devart", table } as const;
  return channel
    .on<Row>("postgres_changes", wanted, (payload) => {
      const row = payload.eventType === "DELETE" ? payload.old : payload.new;
      const change = changeOf(table, payload.eventType, row);
      apply(change);
      for (const { onChange } of entry.listeners) onChange(change);
    })
    .on("system", {}, ({ extension, status }: { extension?: string; status?: string }) => {
      if (extension === "postgres_changes") setFlowing(table, entry, status === "ok");
    })
    .subscribe((status: string) => {
      if (status === "SUBSCRIBED") return;
      setFlowing(table, entry, false);
      // Ended by the service, as when the token ran out while the machine slept: the client leaves it so.
      if (status === "CLOSED") setTimeout(() => connect(table, entry), POLL_MS);
    });
}

function setFlowing(table: LiveTable, entry: Followed, isFlowing: boolean): void {
  entry.isJoined = isFlowing;
  // While one table is silent, the page has to poll.
  setJoined(followed.size > 0 && [...followed.values()].every((it) => it.isJoined));
  if (!isFlowing) {
    settle();
    return;
  }
  // Fetches the changes that were missed.
  refetchSoon(table, () => true);
  for (const { onJoined } of entry.listeners) onJoined?.();
}

function leave(table: LiveTable, entry: Followed): void {
  followed.delete(table);
  const { channel } = entry;
  if (channel) void socket().then((client) => client.removeChannel(channel));
}

/** For each request in flight, the changes that have arrived since it was sent. */
const inFlight = new Set<Change[]>();

/** The response, with the changes to `table` that overtook it. Paged lists would otherwise keep the older rows. */
export async function withLaterChanges<T>(table: LiveTable | null, response: Promise<T>): Promise<T> {
  const changes: Change[] = [];
  inFlight.add(changes);
  try {
    const data = await response;
    return changes.filter((it) => it.table === table && it.type !== "INSERT").reduce<unknown>(patched, data) as T;
  } finally {
    inFlight.delete(changes);
  }
}

function apply(change: Change): void {
  for (const changes of inFlight) changes.push(change);
  const { rows } = shownBy[change.table];
  for (const query of queryClient.getQueryCache().findAll({ queryKey: [rows] })) {
    const next = patched(query.state.data, change);
    if (next !== query.state.data) {
      // The moment stays: the rest of the answer is as old as it was.
      queryClient.setQueryData(query.queryKey, next, { updatedAt: query.state.dataUpdatedAt });
    }
  }
  refetchSoon(change.table, (query) => isTouched(query, change));
}

/** Whether an answer may be another one after the change. */
function isTouched(query: Query, change: Change): boolean {
  const [resource, , given] = query.queryKey as [string, string, { path?: Row; query?: Row }];
  if (resource !== shownBy[change.table].rows) return true;
  const id = given.path?.id;
  if (id !== undefined) return id === change.id || id === change.row.parent_task_id;
  return matches(change.row, given.query) || shows(query.state.data, change.id);
}

const waiting = new Map<string, { query: Query; dueAt: number }>();
let timer: ReturnType<typeof setTimeout> | undefined;

/** Asks again for what is seen and touched; each at most once a second, however much changes. */
function refetchSoon(table: LiveTable, isMeant: (query: Query) => boolean): void {
  const { rows, derived } = shownBy[table];
  const cache = queryClient.getQueryCache();
  for (const query of cache.findAll({ predicate: (it) => isShown(it, [rows, ...derived]) })) {
    if (!isMeant(query) || waiting.has(query.queryHash)) continue;
    const dueAt = Math.max(Date.now() + 50, query.state.dataUpdatedAt + REFETCH_MS);
    waiting.set(query.queryHash, { query, dueAt });
  }
  timer ??= setTimeout(refetchDue, 50);
}

function refetchDue(): void {
  const now = Date.now();
  for (const [hash, { query, dueAt }] of waiting) {
    if (dueAt > now) continue;
    waiting.delete(hash);
    void queryClient.refetchQueries({ queryKey: query.queryKey, exact: true });
  }
  timer = waiting.size > 0 ? setTimeout(refetchDue, 100) : undefined;
}

/** Lists in pages are not: they announce what is new. */
function isShown(query: Query, resources: readonly string[]): boolean {
  const isPaged = query.meta?.isPaged === true;
  return query.isActive() && !isPaged && resources.includes(String(query.queryKey[0]));
}

/** Without realtime, asks every few seconds; that also finds out when devart is back. */
export function startPolling(): () => void {
  const settling = setTimeout(settle, POLL_MS);
  const interval = setInterval(() => {
    if (document.hidden || connectionNow().state === "live") return;
    const resources = liveTables.flatMap((table) => [
      shownBy[table].rows,
      ...shownBy[table].derived,
    ]);
    void queryClient.refetchQueries({ predicate: (query) => isShown(query, resources) });
  }, POLL_MS);
  return () => {
    clearTimeout(settling);
    clearInterval(interval);
  };
}

/** Follows the tables that what is shown is made of, whoever shows it. */
export function followWhatIsShown(): () => void {
  const cache = queryClient.getQueryCache();
  const leaving = new Map<LiveTable, () => void>();
  const ignore = { onChange: () => undefined };
  const update = () => {
    const shown = cache.getAll().filter((query) => query.isActive());
    const wanted = new Set(shown.flatMap((query) => tablesFor(String(query.queryKey[0]))));
    for (const table of liveTables) {
      const leave = leaving.get(table);
      if (wanted.has(table) && !leave) leaving.set(table, follow(table, ignore));
      if (wanted.has(table) || !leave) continue;
      leave();
      leaving.delete(table);
    }
  };
  let soon: ReturnType<typeof setTimeout> | undefined;
  const unsubscribe = cache.subscribe(({ type }) => {
    if (type !== "observerAdded" && type !== "observerRemoved") return;
    soon ??= setTimeout(() => {
      soon = undefined;
      update();
    }, 0);
  });
  update();
  return () => {
    unsubscribe();
    clearTimeout(soon);
    for (const leave of leaving.values()) leave();
  };
}

/**
 * Keeps the cached rows of a table current while the component is shown. `onJoined`: changes come from now on;
 * those before it were told to nobody.
 */
export function useLive(
  table: LiveTable | null,
  onChange?: (change: Change) => void,
  onJoined?: () => void,
): void {
  const latest = useRef({ onChange, onJoined });
  useEffect(() => {
    latest.current = { onChange, onJoined };
  });
  useEffect(() => {
    if (table === null) return;
    return follow(table, {
      onChange: (change) => latest.current.onChange?.(change),
      onJoined: () => latest.current.onJoined?.(),
    });
  }, [table]);
}
