import { api, ApiError, changesOf, type Schemas } from "@/api";

type Model = Schemas["Model"];

/** Sends only the changes, because a price or output limit that is sent overrides the catalog's. */
export async function saveModel(before: Model, after: Model): Promise<void> {
  const body = { ...changesOf(before, after), name: before.name };
  try {
    await api.post("/api/models", { body });
  } catch (error) {
    if (!(error instanceof ApiError) || error.field !== "input_price" || before.is_pattern) throw error;
    // The catalog has no prices for the new provider or name, so those in the form apply.
    const { input_price, output_price, cached_input_price, cache_write_price } = after;
    await api.post("/api/models", { body: { ...body, input_price, output_price, cached_input_price, cache_write_price } });
  }
  // That route takes null as "unchanged".
  const cleared = {
    ...(body.budget_usd === null && { budget_usd: null }),
    ...(body.fallback === null && { substitute_service_id: null }),
  };
  if (Object.keys(cleared).length > 0) await api.put("/api/services/{id}", { path: { id: before.id }, body: cleared });
}
