import { useQuery } from "@/api";
import { wholeList } from "@/live";
import type { Turn } from "./assignment";

/** Whether the approval that a turn waits for is a request for more budget. */
export function useWaitsForBudget(turn: Turn | undefined): boolean {
  const id = turn?.proposal_state === "pending" ? null : turn?.approval_id;
  const list = wholeList("/api/approvals", { query: { status: "PENDING" } });
  const pending = useQuery({ ...list, queryKey: [...list.queryKey, id], enabled: !!id }).data;
  return pending?.some((it) => it.id === id && it.subject === "budget") ?? false;
}
