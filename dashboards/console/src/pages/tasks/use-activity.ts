import { useEffect } from "react";
import { api, type Schemas, useQuery } from "@/api";
import type { Task } from "./task";

type Calls = Schemas["CallActivity"][];

const POLL_MS = 2_000;

/** A task's activity. Each poll asks only for the calls after the last known one. */
export function useActivity({ id, status }: Task) {
  const query = useQuery<Calls>({
    queryKey: ["activity", id],
    gcTime: 0,
    structuralSharing: false,
    refetchInterval: status === "IN_PROGRESS" && POLL_MS,
    queryFn: async ({ client, queryKey, signal }) => {
      for (let calls = client.getQueryData<Calls>(queryKey) ?? []; ; ) {
        const { items } = await api.get("/api/tasks/{id}/activity", { path: { id }, query: { after: calls.at(-1)?.call_id }, signal });
        if (items.length === 0) return calls;
        calls = [...calls, ...items];
      }
    },
  });
  const { refetch } = query;
  useEffect(() => void refetch(), [refetch, status]);
  return query;
}
