import { apiQuery, useQuery } from "@/api";

/** Other calls change a total while the request waits. */
const POLL_MS = 10_000;

/** The policies of a request, and their evidence. */
export function usePolicies(approvalId: string) {
  return useQuery({
    ...apiQuery("/api/approvals/{id}/policies", { path: { id: approvalId } }),
    refetchInterval: POLL_MS,
    // Approving one request changes the totals of the next, so none is shown from the cache.
    gcTime: 0,
  });
}
