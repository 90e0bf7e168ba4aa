import { type Answer, api, apiQuery } from "@/api";
import type { InboxItem } from "@/ui/waiting";

/** Who may decide, for those who may. */
export const peopleQuery = apiQuery("/api/users", { query: { limit: Infinity } });

const PAGE_ITEMS = 200;
/** So many of the oldest are shown; others come as these are decided. */
const MOST_ITEMS = 1_000;

export interface Waiting {
  items: InboxItem[];
  hasMore: boolean;
}

/** All that waits, or what this person put off: it is sorted by more than the API's pages are. */
export function inboxQuery(isSnoozed: boolean) {
  return {
    queryKey: ["inbox", "all", { isSnoozed }],
    queryFn: async ({ signal }: { signal: AbortSignal }): Promise<Waiting> => {
      const all = await oldest(isSnoozed, signal);
      if (!all.hasMore || !all.items.some(({ kind }) => kind === "question")) return all;
      // Questions that customers have left open must not hide approvals and failed tasks.
      const urgent = await Promise.all((["approval", "task"] as const).map((kind) => oldest(isSnoozed, signal, kind)));
      const byId = new Map([all, ...urgent].flatMap(({ items }) => items).map((item) => [item.id, item]));
      return { items: [...byId.values()], hasMore: true };
    },
  };
}

/** One approval with the user's decisions, even if they have snoozed it. Null unless it is pending. */
export function approvalQuery(id: string) {
  return {
    queryKey: ["inbox", "approval", { id }],
    gcTime: 0,
    queryFn: async ({ signal }: { signal: AbortSignal }): Promise<InboxItem | null> => {
      for (const snoozed of [false, true]) {
        const query = { kind: "approval", cursor: idBefore(id), limit: 1, snoozed } as const;
        const [item] = (await api.get("/api/inbox", { query, signal })).items;
        if (item?.id === id) return item;
      }
      return null;
    },
  };
}

/** The inbox is ordered by id, and its cursor is the id after which a page starts. */
function idBefore(id: string): string {
  const digits = (BigInt(`0x${id.replaceAll("-", "")}`) - 1n).toString(16).padStart(32, "0");
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

async function oldest(isSnoozed: boolean, signal: AbortSignal, kind?: "approval" | "task"): Promise<Waiting> {
  const items: InboxItem[] = [];
  let cursor: string | undefined;
  do {
    const query = { limit: PAGE_ITEMS, cursor, kind, ...(isSnoozed && { snoozed: true }) };
    const page: Answer<"/api/inbox", "get"> = await api.get("/api/inbox", { query, signal });
    items.push(...page.items);
    cursor = page.next_cursor ?? undefined;
  } while (cursor !== undefined && items.length < MOST_ITEMS);
  return { items, hasMore: cursor !== undefined };
}
