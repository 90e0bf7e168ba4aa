import type { Schemas } from "@/api";
import { texts } from "@/texts/calls";
import type { State } from "./mark";

export type ModelCall = Schemas["ModelCall"];

const marks: Record<string, State> = { running: "working", succeeded: "done", refused: "person", disconnected: "off" };

export function callMark({ outcome }: Pick<ModelCall, "outcome">): State {
  return marks[outcome] ?? "failed";
}

export function callWord({ outcome }: Pick<ModelCall, "outcome">): string {
  return texts.outcomes[outcome] ?? outcome;
}

/** The model that served a call. For a pattern such as `claude-*`, the name that matched it. */
export function modelName({ model_used, model_asked }: Pick<ModelCall, "model_used" | "model_asked">): string {
  return model_used !== model_asked && model_used.includes("*") ? model_asked : model_used;
}

export function callTitle(call: Pick<ModelCall, "model_used" | "model_asked" | "replayed" | "number">): string {
  const { replayed, number } = call;
  const model = modelName(call);
  if (number) return replayed ? texts.numberedReplay(number) : texts.numberedCall(number, model);
  return replayed ? texts.replayOf(model) : texts.callTo(model || texts.noModel);
}

/** Quantities by unit, inputs first. */
export function usageOf({ usage }: Pick<ModelCall, "usage">): [unit: string, quantity: number][] {
  const entries = Object.entries(usage ?? {});
  const order = Object.keys(texts.units);
  const place = (unit: string) => (order.includes(unit) ? order.indexOf(unit) : order.length);
  return entries.sort(([one], [other]) => place(one) - place(other));
}

/** All input tokens, cached or not, or all output tokens. Null if no usage was recorded. */
export function tokensOf(call: Pick<ModelCall, "usage">, side: "input" | "output"): number | null {
  // Media tokens are already part of the input and output.
  const tokens = usageOf(call).filter(([unit]) => unit.endsWith("_token") && !/^(audio|image|video)_/.test(unit));
  const ofSide = tokens.filter(([unit]) => unit.includes("output") === (side === "output"));
  return tokens.length === 0 ? null : ofSide.reduce((sum, [, quantity]) => sum + quantity, 0);
}
