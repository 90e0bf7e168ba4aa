import { useQuery } from "@tanstack/react-query";
import { api } from "@/api/client";
import { ApiError } from "@/api/problem";
import { apiQuery } from "@/api/queries";
import type { Schemas } from "@/api/types";

export type Campaign = Schemas["Campaign"];
export type CampaignRow = Campaign["assignments"][number];

/** Charges and pull requests change no published table, and a busy campaign changes too many. */
const POLL_MS = 2_000;
/** The database's work grows with the table, so a long one is polled less often. */
const POLL_MS_PER_ROW = 5;

export function isOpenRun(status: string | undefined): boolean {
  return status === "RUNNING" || status === "PAUSED";
}

/** A run's campaign, or null if it has none. `status` is the run's, which tells of a retry. */
export function useCampaign(id: string, status?: Schemas["RunStatus"]) {
  return useQuery({
    queryKey: ["campaigns", id],
    queryFn: ({ signal }) =>
      api
        .get("/api/workflow-runs/{id}/campaign", { path: { id }, signal })
        .catch((error: unknown) => {
          if (error instanceof ApiError && error.status === 404) return null;
          throw error;
        }),
    enabled: ({ state }) => state.data !== null,
    staleTime: 0,
    refetchInterval: ({ state: { data } }) =>
      (isOpenRun(status) || isOpenRun(data?.status)) && pollOf(data),
  });
}

/** All runs of a campaign. A schedule can start another, so it is polled also while none is open. */
export function useNamedCampaign(name: string) {
  return useQuery({
    ...apiQuery("/api/campaigns/{name}", { path: { name } }),
    staleTime: 0,
    refetchInterval: ({ state: { data } }) => data !== undefined && pollOf(data),
  });
}

function pollOf(campaign: Campaign | null | undefined): number {
  return Math.max(POLL_MS, POLL_MS_PER_ROW * (campaign?.assignments.length ?? 0));
}
