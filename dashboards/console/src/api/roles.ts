import { useQuery } from "@tanstack/react-query";
import { hasSession } from "./auth";
import { apiQuery } from "./queries";
import type { Schemas } from "./types";

export type Role = "viewer" | "supervisor" | "admin";

/** A role in the current project, administering the installation, any role in `default`, or reading all costs. */
export type Need = Role | "installation" | "default-member" | "billing";

const rank: Record<string, number> = { viewer: 1, supervisor: 2, admin: 3 };

/** Whether somebody with `role` may do what `least` may. */
export function isAtLeast(role: string | null | undefined, least: Role): boolean {
  return (rank[role ?? ""] ?? 0) >= (rank[least] ?? 0);
}

export function useMeQuery() {
  return useQuery({ ...apiQuery("/api/me"), staleTime: 60_000, enabled: hasSession() });
}

/** Who is signed in; null until that is known. */
export function useMe(): Schemas["Me"] | null {
  return useMeQuery().data ?? null;
}

/** What the signed-in person may do. The API decides; this hides what it would refuse. */
export function useCan(): (need: Need) => boolean {
  const me = useMe();
  return (need) => {
    if (need === "installation") return me?.installation_role === "admin";
    if (need === "default-member") return isAtLeast(me?.installation_role, "viewer");
    if (need === "billing") return me?.reads_all_costs === true;
    return isAtLeast(me?.role, need);
  };
}

/** The user's projects; empty until they are known. */
export function useProjects(): Schemas["Project"][] {
  return useQuery({ ...apiQuery("/api/projects"), staleTime: 60_000 }).data?.items ?? [];
}

/** Whether a service's budget is hidden from the user, who then gets null for it. */
export function useIsBudgetHidden(): (service: { shared: boolean }) => boolean {
  const me = useMe();
  return ({ shared }) => shared && !me?.reads_shared_costs;
}
