import { useEffect } from "react";
import { apiQuery, refetch, type Schemas, useQuery } from "@/api";
import { UNPUBLISHED_MS } from "@/live";

export type Schedule = Schemas["Schedule"];

export function useSchedule(id: string) {
  return useQuery({ ...apiQuery("/api/schedules/{id}", { path: { id } }), refetchInterval: UNPUBLISHED_MS });
}

const LONGEST_WAIT_MS = 24 * 3_600_000;

/** How long until the next of these starts has been made, or should have been. */
export function untilNextStart(schedules: readonly Schedule[], now: number): number | null {
  const moments = schedules
    .filter(({ is_active, next_at }) => is_active && next_at)
    .map(({ next_at }) => Date.parse(next_at ?? ""));
  if (moments.length === 0) return null;
  // Starts are made within a few seconds.
  return Math.min(Math.max(Math.min(...moments) - now + 3_000, 5_000), LONGEST_WAIT_MS);
}

/** Schedules change when they start something: then they are asked for again. */
export function useNextStarts(schedules: readonly Schedule[]): void {
  useEffect(() => {
    const wait = untilNextStart(schedules, Date.now());
    if (wait === null) return;
    const timer = setTimeout(() => void refetch(["schedules"]), wait);
    return () => clearTimeout(timer);
  }, [schedules]);
}
