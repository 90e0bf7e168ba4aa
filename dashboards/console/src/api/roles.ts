import { useQuery } from "@tanstack/react-query";
import { hasSession } from "./auth";
import { apiQuery } from "./queries";
import type { Schemas } from "./types";

export type Role = "viewer" | "supervisor" | "admin";

const rank: Record<string, number> = { viewer: 1, supervisor: 2, admin: 3 };

/** Whether somebody with `role` may do what `least` may. */
export function isAtLeast(role: string | null | undefined, least: Role): boolean {
  return (rank[role ?? ""] ?? 0) >= (rank[least] ?? 0);
}

/** Who is signed in; null until that is known. */
export function useMe(): Schemas["Me"] | null {
  const me = useQuery({ ...apiQuery("/api/me"), staleTime: 60_000, enabled: hasSession() });
  return me.data ?? null;
}

/** What the signed-in person may do. The API decides; this hides what it would refuse. */
export function useCan(): (least: Role) => boolean {
  const me = useMe();
  return (least) => isAtLeast(me?.role, least);
}
