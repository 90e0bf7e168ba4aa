import type { Schemas } from "@/api";
import type { ModelCall } from "@/ui/model-call";
import { onceEffects } from "@/ui/once-effects";

/** The model calls and `once` effects of a task, which a copy of it would repeat. */
export function repeatsOf(calls: readonly ModelCall[], steps: readonly Schemas["Step"][]) {
  const paid = calls.filter((call) => !call.replayed && (call.outcome === "succeeded" || !!call.cost_usd));
  const own = new Set(calls.map(({ id }) => id));
  const inherited = calls.filter(({ replay_of }) => replay_of !== null && !own.has(replay_of));
  return {
    paid: paid.length,
    usd: paid.reduce((sum, call) => sum + (call.cost_usd ?? 0), 0),
    /** The calls that a fork replayed from its original. */
    inherited: new Set(inherited.map((call) => call.replay_of)).size,
    ...onceEffects(steps),
  };
}
