import { useEffect, useState } from "react";
import { texts } from "@/texts/proposals";
import { useConfirm } from "@/ui";
import { useLineComments } from "@/ui/line-comments";
import { useProposal } from "@/ui/proposal";
import { type InboxItem, proposalOf } from "@/ui/waiting";
import type { Answer } from "./send";
import { SETTLE_MS } from "./use-answers";

export type Review = ReturnType<typeof useReview>;

/** An item's proposal, if it has one, and the user's unsent comments on it. */
export function useReview(item: InboxItem, send: (answer: Answer, isOnePress?: boolean) => void, { isForGroup, merges }: { isForGroup: boolean; merges: boolean }) {
  const id = proposalOf(item);
  const query = useProposal(id, item.id);
  const [comments, update] = useLineComments(id);
  const confirm = useConfirm();
  const { proposal, noteOf } = query.data ?? {};

  const isLoaded = !!proposal?.files;
  const [isSettled, setSettled] = useState(false);
  useEffect(() => {
    if (!isLoaded) return;
    const timer = setTimeout(() => setSettled(true), SETTLE_MS);
    return () => clearTimeout(timer);
  }, [isLoaded]);

  /** Comments are deleted only once the API has accepted a decision that sends or knowingly discards them. */
  async function answer(given: Answer, isOnePress?: boolean): Promise<void> {
    const discards = given.wish === "yes" || given.wish === "no";
    if (discards && comments.length > 0) {
      const approve = merges ? texts.discardAndMerge : texts.discardAndApprove;
      const action = given.wish === "yes" ? approve : texts.discardAndReject;
      const title = texts.discardTitle(comments.length);
      if (!(await confirm({ title, body: texts.discardBody, action, back: texts.keepReviewing, isHarmless: true }))) return;
    }
    send(discards || given.wish === "back" ? { ...given, onSent: () => update(() => null) } : given, isOnePress);
  }

  const byVersion = proposal?.approval_id === item.id ? null : texts.replaced;
  const byTime = isSettled ? null : texts.justOpened;
  return {
    query,
    comments,
    discardComments: () => update(() => null),
    /** Why the user has not been shown what they would approve. */
    blocked: id && (isLoaded ? (byVersion ?? byTime) : texts.notLoaded),
    noteWith: (text: string) => [text.trim(), noteOf?.(proposal?.files ?? [], comments, isForGroup)].filter(Boolean).join("\n\n"),
    answer: (given: Answer, isOnePress?: boolean) => void answer(given, isOnePress),
  };
}
