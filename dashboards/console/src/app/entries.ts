import { useCan, useMe } from "@/api/roles";
import { allPages, type PageDefinition } from "@/routing/registry";
import { usePath } from "@/routing/url";
import { useOverview } from "./overview";
import { BILLING_PAGES } from "./project";

/** An entry of the navigation. It is named after its first tab, and leads there. */
export interface Entry {
  page: PageDefinition;
  tabs: PageDefinition[];
  isHere: boolean;
}

/** The pages that the user may open. */
export function usePages(): PageDefinition[] {
  const can = useCan();
  if (useMe()?.role === null) return allPages().filter(({ path }) => can("billing") && BILLING_PAGES.includes(path));
  return allPages().filter((page) => !page.needs || can(page.needs));
}

export function useEntries(): Entry[] {
  const me = useMe();
  const pages = usePages();
  const overview = useOverview();
  const path = usePath();
  if (!me) return [];
  const hasAgents = overview?.agents.some((it) => it.agents > 0) || overview?.queue.some((it) => it.tasks > 0);
  const isHere = (page: PageDefinition) =>
    path === page.path || Object.values(page.details ?? {}).some((it) => path.startsWith(it.path.replace("$id", "")));
  const isUseful = ({ listed }: PageDefinition) => me.role !== "viewer" || !listed || (listed === "with-agents" && hasAgents);
  const entries = new Map<string, Entry>();
  for (const page of pages.filter((it) => isUseful(it) || isHere(it))) {
    const key = page.under ?? page.path;
    const entry = entries.get(key) ?? { page, tabs: [], isHere: false };
    entry.tabs.push(page);
    entry.isHere ||= isHere(page);
    entries.set(key, entry);
  }
  return [...entries.values()];
}
