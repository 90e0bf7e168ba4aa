import { apiQuery, type Schemas, useQuery } from "@/api";

const POLL_MS = 2_000;

/**
 * A task's model calls, tool calls and missed replays. Calls are not published as live changes: they are polled
 * while any can change, and fetched with each new phase.
 */
export function useCalls(taskId: string, phase: Schemas["Phase"] | undefined, hasOriginal: boolean) {
  const query = { task_id: taskId, limit: 200 };
  const polled = (queryKey: readonly unknown[]) => ({
    queryKey: [...queryKey, phase?.id],
    enabled: phase !== undefined,
    refetchInterval: ({ state }: { state: { data?: { items: { outcome: string }[] } } }) =>
      (phase?.status === "IN_PROGRESS" || !!state.data?.items.some((it) => it.outcome === "running")) && POLL_MS,
  });
  const ofModels = apiQuery("/api/model-calls", { query });
  const calls = useQuery({ ...ofModels, ...polled(ofModels.queryKey), placeholderData: (before) => before });
  const ofTools = apiQuery("/api/tool-calls", { query });
  const tools = useQuery({ ...ofTools, ...polled(ofTools.queryKey), placeholderData: (before) => before });

  // Only a paid call of a later attempt, or of a fork, can be a miss.
  const paid = calls.data?.items.find(
    (it) => (hasOriginal || (it.attempt ?? 0) > 1) && it.outcome === "succeeded" && !it.replayed,
  );
  const ofWhy = apiQuery("/api/tasks/{id}/why", { path: { id: taskId } });
  const why = useQuery({
    ...ofWhy,
    queryKey: ["replay-misses", taskId, paid?.id],
    enabled: paid !== undefined,
    placeholderData: (before) => before,
  });
  return {
    calls: calls.data,
    tools: tools.data,
    misses: why.data?.replay_misses ?? [],
    failed: [calls, tools].find((it) => it.isLoadingError),
  };
}
