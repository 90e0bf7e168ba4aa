import { useRef, useState } from "react";
import { refetch } from "@/api";
import { texts } from "@/texts/inbox";
import { useAction, useConfirm } from "@/ui";
import { type InboxItem, itemTitle } from "@/ui/waiting";
import { stopOf } from "./matters";
import { outcomeOf } from "./outcome";
import { type Answer, send } from "./send";

/** Nobody has read in less what opened by itself: a second press was meant for the one before. What
 * took more than one press was meant for this one. */
export const SETTLE_MS = 500;

interface Outcome {
  /** Of the item as it was: one that fails again is another one. */
  since: string | null | undefined;
  text: string;
}

/** Sends answers one by one, and knows what came of them until the list does. */
export function useAnswers(onAnswered: (item: InboxItem, outcomes: ReadonlySet<string>) => void) {
  const [outcomes, setOutcomes] = useState<ReadonlyMap<string, Outcome>>(new Map());
  const [last, setLast] = useState<string | null>(null);
  const openedAt = useRef(-Infinity);
  const confirm = useConfirm();
  const action = useAction<Answer>({
    run: send,
    // Asked for again below, without waiting for it: the next one can be decided at once.
    touches: [],
    onDone: (result, answer) => {
      const { item } = answer;
      answer.onSent?.();
      const text = outcomeOf(answer, result);
      const next = new Map(outcomes).set(item.id, { since: item.since, text });
      setOutcomes(next);
      setLast(`${text}: ${itemTitle(item)}`);
      openedAt.current = performance.now();
      onAnswered(item, new Set(next.keys()));
      void refetch(["inbox", "overview", "approvals", "tasks", "stop", "services", "assignments", "campaigns"]);
    },
  });

  async function answer(given: Answer, isOnePress: boolean): Promise<void> {
    if (action.isBusy || (isOnePress && performance.now() - openedAt.current < SETTLE_MS)) return;
    const { item, wish } = given;
    if (item.kind === "stop" && wish === "yes" && stopOf(item).scope === "all") {
      const title = texts.releaseAll;
      const isSure = await confirm({ title, body: texts.releaseBody(item.why), action: texts.release, isHarmless: true });
      if (!isSure) return;
    }
    action.start(given);
  }

  return {
    answer: (given: Answer, isOnePress = false) => void answer(given, isOnePress),
    isBusy: action.isBusy,
    last,
    /** Of items as they are now. */
    outcomesOf: (items: readonly InboxItem[]) =>
      new Map(
        items.flatMap(({ id, since }) => {
          const outcome = outcomes.get(id);
          return outcome && outcome.since === since ? [[id, outcome.text] as const] : [];
        }),
      ),
  };
}
