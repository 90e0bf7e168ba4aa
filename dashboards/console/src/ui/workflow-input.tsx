import { useQuery } from "@tanstack/react-query";
import { api } from "@/api/client";
import { apiQuery } from "@/api/queries";
import type { Schemas } from "@/api/types";
import type { Option } from "./choice";

type Workflow = Schemas["Workflow"];

/** Of each name the version that starts: the newest active one, or the newest. Newest first, as the API lists them. */
export function startingVersions(versions: readonly Workflow[]): Workflow[] {
  const chosen = new Map<string, Workflow>();
  for (const version of versions) {
    const other = chosen.get(version.name);
    if (!other || (version.is_active && !other.is_active)) chosen.set(version.name, version);
  }
  return [...chosen.values()];
}

/** Workflows by name, for a `Combobox`. */
export async function loadWorkflows(words: string): Promise<Option[]> {
  const { items } = await api.get("/api/workflows", { query: { limit: Infinity } });
  const wanted = words.trim().toLowerCase();
  return startingVersions(items)
    .filter(({ name }) => name.toLowerCase().includes(wanted))
    .map(({ name }) => ({ value: name, label: name }));
}

/** Their versions by id, for a filter. */
export async function loadVersions(words: string): Promise<Option[]> {
  const { items } = await api.get("/api/workflows", { query: { limit: Infinity } });
  const wanted = words.trim().toLowerCase();
  return items
    .map(({ id, name, version }) => ({ value: id, label: `${name} v${version}` }))
    .filter(({ label }) => label.toLowerCase().includes(wanted));
}

/** The version of a workflow that would start; null until it is known, or when there is none. */
export function useWorkflow(name: string | null): Workflow | null {
  const versions = useQuery({
    ...apiQuery("/api/workflows", { query: { name: name ?? "", limit: 50 } }),
    enabled: name !== null && name !== "",
  });
  return startingVersions(versions.data?.items ?? [])[0] ?? null;
}
