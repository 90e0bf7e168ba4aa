import { apiQuery, useQuery } from "@/api";
import type { Stop } from "./types";

export function useService(id: string) {
  return useQuery(apiQuery("/api/services/{id}", { path: { id } }));
}

/** Enough for menus and graphs. */
export function useServiceNames() {
  return useQuery(apiQuery("/api/services", { query: { limit: Infinity } })).data?.items ?? [];
}

/** The pauses of services that are in force, by service. */
export function usePauses(): ReadonlyMap<string, Stop> {
  const stops = useQuery(apiQuery("/api/stop")).data?.stops ?? [];
  return new Map(
    stops.flatMap((stop) => (stop.scope === "service" && stop.scope_id ? [[stop.scope_id, stop]] : [])),
  );
}
