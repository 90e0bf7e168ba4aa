import { api, ApiError, type Schemas, useQuery } from "@/api";
import { texts } from "@/texts/marketplace";
import { type Item, pathOf } from "./item";
import { preferred } from "./versions";

export interface ShownItem {
  item: Schemas["WholeItem"];
  /** All its versions, the latest published first. */
  versions: Item[];
}

/** An item with one of its versions; null: the one that would be installed. */
export function useItem(name: string, version: string | null) {
  return useQuery<ShownItem, ApiError>({
    queryKey: ["marketplace", "item", name, version],
    queryFn: () => loadItem(name, version),
    // Another version of the same takes its place when it is there.
    placeholderData: (before) => (before?.item.name === name ? before : undefined),
  });
}

async function loadItem(name: string, asked: string | null): Promise<ShownItem> {
  const path = pathOf(name);
  const { items } = await api.get("/api/marketplace/{owner}/{name}", { path, query: { limit: Infinity } });
  const version = asked ?? preferred(items)?.version;
  if (version === undefined) throw new ApiError(404, { code: "not_found", detail: texts.gone });
  const item = await api.get("/api/marketplace/{owner}/{name}/{version}", { path: { ...path, version } });
  return { item, versions: items };
}
