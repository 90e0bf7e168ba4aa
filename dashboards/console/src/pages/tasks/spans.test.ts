import { expect, it } from "vitest";
import type { Schemas } from "@/api";
import type { ModelCall } from "@/ui/model-call";
import { spansOf } from "./spans";

it.each([true, false])("the span of a lost call says whether its cost is presumed: %s", (presumed) => {
  const timeline = { phases: [], steps: [], children: [] } as unknown as Schemas["Timeline"];
  const call = { id: "a", model: "smart", outcome: "lost", created_at: "2026-01-01T00:00:00Z", cost_usd: 1.54, presumed };
  expect(spansOf(timeline, [call as unknown as ModelCall])).toMatchObject([{ cost: 1.54, presumed }]);
});
