import { apiQuery, type Schemas, useCan, useMe, useQuery } from "@/api";

type Budget = Schemas["Budget"];

/** The budgets of all projects for admins of the installation and billing users, else the current project's. */
export function useBudgets(): Budget[] | undefined {
  const all_projects = useCan()("billing");
  const query = { scope: "project", all_projects, limit: Infinity } as const;
  return useQuery({ ...apiQuery("/api/budgets", { query }), enabled: useMe() !== null }).data?.items;
}
