import { useQuery } from "@tanstack/react-query";
import { apiQuery } from "@/api/queries";
import { useMe } from "@/api/roles";
import type { Schemas } from "@/api/types";

/** What the frame shows of everything; the same question as the Overview page's. */
export function useOverview(): Schemas["Overview"] | undefined {
  const enabled = useMe()?.role !== null;
  // Spending and queues change with every task: not worth following all of them from every page.
  return useQuery({ ...apiQuery("/api/overview"), refetchInterval: 15_000, enabled }).data;
}
