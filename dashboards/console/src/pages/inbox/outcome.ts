import type { Schemas } from "@/api";
import { texts } from "@/texts/inbox";
import type { Answer } from "./send";

/** What has come of an answer, as devart says: a vote alone may not decide. */
export function outcomeOf({ item, wish }: Answer, result: unknown): string {
  if (item.approval) {
    const { status, quorum, is_own_request } = (result ?? {}) as Partial<Schemas["Approval"]>;
    const isYes = wish === "yes" || wish === "amount";
    const isOpen = (isYes || wish === "other" || wish === "run_again" || wish === "other_work") && status === "PENDING";
    if (isOpen) return texts.voted(item.votes + 1, quorum ?? item.approval.quorum);
    const outcome = isYes ? texts.approved : texts.done[wish];
    return is_own_request ? texts.asOwnRequest(outcome) : outcome;
  }
  if (wish === "yes" || wish === "back") return texts.resumed;
  return wish === "no" ? texts.cancelled : texts.done[wish];
}
