import { useMemo } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { type List, useList } from "@/live";

type Run = Schemas["Run"];

interface RunsQuery {
  status?: Schemas["RunStatus"];
  workflow_id?: string;
}

/**
 * Runs, page by page. What a run costs and how far it is stands in its tasks, not in its own row: when these
 * change, the latest runs are asked for again.
 */
export function useRuns({ status, workflow_id }: RunsQuery): List<Run> {
  const list = useList("/api/workflow-runs", { query: { status, workflow_id } });
  const latest = useQuery(apiQuery("/api/workflow-runs", { query: { workflow_id, limit: 50 } })).data;
  return useMemo(() => withLatest(list, latest?.items ?? [], status), [list, latest, status]);
}

/** The list with its rows as they are now, and with how many are new. */
export function withLatest(
  list: List<Run>,
  latest: readonly Run[],
  status?: Schemas["RunStatus"],
): List<Run> {
  if (list.isLoading || list.error) return list;
  const fresh = new Map(latest.map((run) => [run.id, run]));
  const known = new Set(list.rows.map((run) => run.id));
  const isNews = (run: Run) => !known.has(run.id) && (!status || run.status === status);
  return {
    ...list,
    rows: list.rows.map((run) => fresh.get(run.id) ?? run),
    news: latest.filter(isNews).length,
    showNews: list.retry,
  };
}
