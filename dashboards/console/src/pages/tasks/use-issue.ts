import { ApiError, apiQuery, useQuery } from "@/api";
import type { Task } from "./task";

const POLL_MS = 10_000;

/** The GitHub issue of a turn, and that turn's entry in it. */
export function useIssue({ id, conversation }: Task) {
  const { data: issue, error, refetch } = useQuery({
    ...apiQuery("/api/tasks/{id}/issue", { path: { id } }),
    enabled: conversation?.startsWith("github:") === true,
    // A merge changes no task.
    refetchInterval: ({ state }) => state.data !== undefined && state.data.pull_state !== "merged" && POLL_MS,
  });
  const isNone = error instanceof ApiError && error.status === 404;
  return { issue, turn: issue?.turns.find((it) => it.task_id === id), error: isNone ? null : error, refetch };
}
