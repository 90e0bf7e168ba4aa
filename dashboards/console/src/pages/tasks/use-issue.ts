import { ApiError, apiQuery, type Schemas, useCan, useMe, useQuery } from "@/api";
import { texts } from "@/texts/proposals";
import type { Task } from "./task";

const POLL_MS = 10_000;

/** A fork or a replay of a turn is one too. */
export function isIssueTurn({ kind }: Task): boolean {
  return kind === "turn";
}

/** Whether the user may read proposals, and the texts of turns. */
export function useReadsCode(): boolean {
  const isApprover = useCan()("supervisor");
  return useMe()?.reads_prompts !== false || isApprover;
}

/** A turn's summary, and the texts that its task lacks if some members may not read code. */
export function useTurnTexts(task: Task) {
  const query = apiQuery("/api/tasks/{id}/issue/texts", { path: { id: task.id } });
  return useQuery({ ...query, enabled: useReadsCode() && isIssueTurn(task) }).data;
}

/** What became of a cancelled turn's proposal, which says more than "Cancelled". */
export function outcomeWord({ id, status }: Task, issue: Schemas["Issue"] | undefined): string | undefined {
  const state = issue?.turns.find((it) => it.task_id === id)?.proposal_state;
  return status === "CANCELLED" && state && state !== "withdrawn" ? texts.states[state] : undefined;
}

/** The GitHub issue of a turn, and that turn's entry in it. */
export function useIssue(task: Task) {
  const { id } = task;
  const { data: issue, error, refetch } = useQuery({
    ...apiQuery("/api/tasks/{id}/issue", { path: { id } }),
    enabled: isIssueTurn(task),
    // A merge changes no task.
    refetchInterval: ({ state }) => state.data !== undefined && state.data.pull_state !== "merged" && POLL_MS,
  });
  const isNone = error instanceof ApiError && error.status === 404;
  return { issue, turn: issue?.turns.find((it) => it.task_id === id), error: isNone ? null : error, refetch };
}
