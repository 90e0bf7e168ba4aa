import { api, type Schemas, useCan, useMe, useQuery } from "@/api";

type Budget = Schemas["Budget"];

/** The budgets of all projects for admins of the installation and billing users, else the current project's. */
export function useBudgets(): Budget[] | undefined {
  const all_projects = useCan()("billing");
  const query = { scope: "project", all_projects, limit: 200 } as const;
  return useQuery({
    queryKey: ["budgets", "projects", { all_projects }],
    enabled: useMe() !== null,
    queryFn: async ({ signal }) => {
      let page = await api.get("/api/budgets", { query, signal });
      const items = [...page.items];
      while (page.next_cursor) {
        page = await api.get("/api/budgets", { query: { ...query, cursor: page.next_cursor }, signal });
        items.push(...page.items);
      }
      return { items };
    },
  }).data?.items;
}
