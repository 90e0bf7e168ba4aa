import type { Schemas } from "@/api";
import { texts } from "@/texts/inbox";
import { type InboxItem, repeatedCalls } from "@/ui/waiting";

type Item = Pick<InboxItem, "approval">;
/** Undefined while the earlier run loads, or if it may not be read. */
type Outcome = Schemas["ToolCallOutcome"] | undefined;

interface Repetition {
  reason?: "failed" | "restarted" | "renamed" | "earlier_turn";
  /** The most similar earlier run. The other members say how it differs. */
  closest?: string;
  fields?: string[];
  has_other_message?: boolean;
  earlier_message?: string;
  message?: string;
}

export function repetitionOf({ approval }: Item): Repetition {
  return approval?.detail ?? {};
}

/** Whether rejecting asserts that the earlier run took effect, because it has no result to use. */
export function isEffectInDoubt(item: Item, earlier: Outcome): boolean {
  return repetitionOf(item).reason !== undefined && earlier !== "succeeded";
}

/** The runs that a call may repeat, ordered so that EarlierCalls shows the closest first. */
export function closestLast(item: Item): string[] {
  const { closest } = repetitionOf(item);
  return repeatedCalls(item).toSorted((one, other) => Number(one === closest) - Number(other === closest));
}

export function explainRepetition(item: Item, earlier: Outcome): string {
  const { reason, fields } = repetitionOf(item);
  const count = repeatedCalls(item).length;
  return [
    texts.repeatReasons[reason ?? "none"],
    isEffectInDoubt(item, earlier) ? texts.tookEffectHint : texts.reuseHint,
    (reason ?? fields) ? texts.onlyThisCall : count > 1 && texts.coversAll(count),
  ]
    .filter(Boolean)
    .join(" ");
}
