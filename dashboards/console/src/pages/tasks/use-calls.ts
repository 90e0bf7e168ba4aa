import { useState } from "react";
import { api, apiQuery, type Schemas, useMe, useQuery } from "@/api";
import { useLive } from "@/live";
import { texts } from "@/texts/policies";

const POLL_MS = 2_000;
/** Of each kind, until the user asks for earlier ones. */
const MOST_CALLS = 5_000;

type Phase = Schemas["Phase"];

interface Page<T> {
  items: T[];
  next_cursor?: string | null;
}

interface Request {
  query: { task_id: string; limit: number; cursor?: string };
  signal: AbortSignal;
}

/**
 * A task's model calls and tool calls, newest first. Calls are not published as live changes: they are polled
 * while any can change, and fetched with each new phase.
 */
export function useCalls(taskId: string, phase: Phase | undefined) {
  const [most, setMost] = useState(MOST_CALLS);
  const calls = usePages("model-calls", taskId, phase, most, (request) => api.get("/api/model-calls", request));
  const tools = usePages("tool-calls", taskId, phase, most, (request) => api.get("/api/tool-calls", request));
  return {
    calls: calls.data?.items,
    tools: tools.data?.items,
    hasEarlier: !!(calls.data?.next_cursor ?? tools.data?.next_cursor),
    loadEarlier: () => setMost(2 * most),
    isReloading: calls.isPlaceholderData || tools.isPlaceholderData,
    failed: [calls, tools].find((it) => it.isLoadingError),
  };
}

function usePages<T extends { id: string; outcome: string }>(
  resource: string,
  taskId: string,
  phase: Phase | undefined,
  most: number,
  load: (request: Request) => Promise<Page<T>>,
) {
  const isRunning = (call: T) => call.outcome === "running";
  return useQuery<Page<T>>({
    queryKey: [resource, "of-task", taskId, phase?.id, most],
    enabled: phase !== undefined,
    placeholderData: (before) => before,
    refetchInterval: ({ state }) => (phase?.status === "IN_PROGRESS" || !!state.data?.items.some(isRunning)) && POLL_MS,
    queryFn: async ({ client, queryKey, signal }) => {
      // A poll reads only as far back as calls can have changed.
      const known = phase?.status === "IN_PROGRESS" ? client.getQueryData<Page<T>>(queryKey) : undefined;
      const changing = known?.items.findLast(isRunning) ?? known?.items[0];
      const items: T[] = [];
      for (let cursor: string | undefined; ; ) {
        const { items: more, next_cursor } = await load({ query: { task_id: taskId, limit: 200, cursor }, signal });
        items.push(...more);
        if (!next_cursor || items.length >= most) return { items, next_cursor };
        if (known && changing && next_cursor <= changing.id) {
          return { ...known, items: [...items, ...known.items.filter(({ id }) => id < next_cursor)] };
        }
        cursor = next_cursor;
      }
    },
  });
}

/**
 * Why calls were paid for again, and what changed between attempts. Only a later attempt or a fork has either.
 * A user who may not read prompts is not shown tool calls, and so gets their denials as notes too.
 */
export function useReplayNotes(
  taskId: string,
  phases: readonly Phase[],
  calls: readonly Schemas["ModelCall"][],
  hasOriginal: boolean,
) {
  const isRestricted = useMe()?.reads_prompts === false;
  const enabled = phases.length > 0 && (isRestricted || hasOriginal || phases.some(({ attempt }) => attempt > 1));
  const newest = calls.find((it) => it.outcome === "succeeded" && (!it.replayed || it.request_changes !== null));
  const why = useQuery({
    ...apiQuery("/api/tasks/{id}/why", { path: { id: taskId } }),
    queryKey: ["replay-notes", taskId, phases.at(-1)?.id, newest?.id],
    enabled,
    placeholderData: (before) => before,
  });
  // A question for which an attempt waits in place starts no phase.
  const reload = () => void why.refetch();
  useLive(enabled ? "approvals" : null, ({ row }) => row.subject_id === taskId && reload(), reload);
  const denials = (isRestricted ? (why.data?.denials ?? []) : []).map(({ call_id, attempt, tool, policies }) => ({
    call_id,
    attempt: attempt ?? 0,
    explanation: texts.denialOf(tool, policies),
  }));
  return { misses: why.data?.replay_misses ?? [], changes: why.data?.replay_changes ?? [], denials };
}
