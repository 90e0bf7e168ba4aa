import { useState } from "react";
import { explain, newKey, refetch } from "@/api";
import { useAction } from "@/ui";
import type { InboxItem } from "@/ui/waiting";
import { outcomeOf } from "./outcome";
import { type Answer, send } from "./send";

/** An approval that the user has been shown. */
export interface Shown {
  item: InboxItem;
  repository: string;
}

/** `text` is the outcome, or why the vote was not recorded. */
type Result = Shown & { isSent: boolean; text: string };

interface Votes {
  answer: Answer;
  shown: readonly Shown[];
}

async function sendEach({ answer, shown }: Votes): Promise<Result[]> {
  const results: Result[] = [];
  for (const one of shown) {
    const own = { ...answer, item: one.item };
    try {
      results.push({ ...one, isSent: true, text: outcomeOf(own, await send(own, newKey())) });
    } catch (error) {
      results.push({ ...one, isSent: false, text: explain(error) });
    }
  }
  return results;
}

/** Sends one answer as a vote on each of several approvals. A refusal does not stop the others. */
export function useVotes(onSent: (approvalIds: string[]) => void) {
  const [results, setResults] = useState<readonly Result[]>([]);
  const action = useAction({
    run: sendEach,
    // The next diff does not wait for the refetch.
    touches: [],
    onDone: (all, { answer }) => {
      const sent = all.filter((it) => it.isSent);
      setResults(all);
      if (sent.length === all.length) answer.onSent?.();
      if (sent.length > 0) onSent(sent.map((it) => it.item.id));
      void refetch(["campaigns", "inbox", "overview", "approvals", "tasks", "assignments"]);
    },
  });
  const sent = results.filter((it) => it.isSent);
  const named = (text: string) => sent.filter((it) => it.text === text).map((it) => it.repository);
  const outcomes = [...new Set(sent.map((it) => it.text))];
  return {
    vote: (answer: Answer, shown: readonly Shown[]) => {
      if (!action.isBusy) action.start({ answer, shown });
    },
    isBusy: action.isBusy,
    /** What the last decision did, and in which repositories. */
    last: outcomes.map((text) => `${text}: ${named(text).join(", ")}`).join(". ") || null,
    results,
  };
}
