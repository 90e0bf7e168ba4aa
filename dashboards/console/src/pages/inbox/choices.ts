import { texts as connections } from "@/texts/connections";
import { texts } from "@/texts/inbox";
import { texts as proposals } from "@/texts/proposals";
import type { InboxItem } from "@/ui/waiting";
import { callLimitOf, isAlsoMerged, matterOf, proposalOf, toolOf } from "@/ui/waiting";
import { stopOf } from "./matters";

/** The names of the answers to a question about changed or repeated work. */
export type NamedAnswer = "same_work" | "same_work_everywhere" | "other_work" | "use_earlier" | "run_again" | "stop";

/** What can be wished for an item. The keys are the same for all that waits. */
export type Wish =
  | "yes"
  | "amount"
  | "no"
  | "back"
  | "other"
  | "happened"
  | NamedAnswer
  | "answer"
  | "confirm"
  | "decline"
  | "seen"
  | "delegate"
  | "snooze"
  | "unsnooze";

export interface Choice {
  wish: Wish;
  keys: string;
  label: string;
  /** What has to be said with it, before it is sent. */
  asks: "nothing" | "reason" | "maybe-reason" | "person" | "service" | "time" | "payload" | "amount" | "answer" | "result";
  /** Why this user cannot choose it. */
  objection?: string | null;
}

/** A letter opens a box or a question. Only Ctrl+Enter decides at once. */
export const keys: Record<Wish, string> = {
  yes: "mod+enter",
  amount: "m",
  no: "r",
  back: "e",
  other: "s",
  happened: "h",
  same_work: "shift+i",
  same_work_everywhere: "shift+e",
  other_work: "shift+n",
  use_earlier: "shift+u",
  run_again: "shift+a",
  stop: "shift+c",
  answer: "a",
  confirm: "shift+a",
  decline: "shift+r",
  seen: "x",
  delegate: "d",
  snooze: "z",
  unsnooze: "z",
};

function choice(wish: Wish, label: string, asks: Choice["asks"] = "nothing"): Choice {
  return { wish, keys: keys[wish], label, asks };
}

/** Whether nobody may wish it before they have seen the task as it is. */
export function needsTask({ wish, asks }: Choice): boolean {
  return wish === "yes" || wish === "run_again" || asks === "payload";
}

/** What this person can do about it, the most wanted first. `merges`: a merge order stands. */
export function choicesOf(item: InboxItem, isSupervisor: boolean, merges = isAlsoMerged(item)): Choice[] {
  const later = item.snoozed_until
    ? choice("unsnooze", texts.unsnooze)
    : choice("snooze", texts.snooze, "time");
  const decisions = item.approval ? votes(item, merges) : isSupervisor ? remedies(item) : [];
  return [...decisions, later];
}

function votes(item: InboxItem, merges: boolean): Choice[] {
  const { approval, decisions } = item;
  const subject = approval?.subject;
  const may = (decision: (typeof decisions)[number]) => decisions.includes(decision);
  const delegate = may("delegate") && choice("delegate", texts.delegate, "person");
  if (item.replay_question) {
    const answers = item.replay_question.answers.map(({ name, label, objection }) => ({
      ...choice(name as NamedAnswer, label),
      objection,
    }));
    return delegate ? [...answers, delegate] : answers;
  }
  const isOwn = decisions.length === 1 && may("reject");
  const wasTried = subject === "step" && (triesOf(item) > 0 || isRestored(item));
  const isCallLimit = callLimitOf(item) !== undefined;
  const yes = isCallLimit ? texts.allowCalls : (texts.approve[matterOf(item)] ?? texts.approveOther);
  const publish = merges ? proposals.approveAndMerge : proposals.approve;
  const [again, happened] = toolOf(item) ? [texts.callAgain, texts.callHappened] : [texts.beginAgain, texts.happened];
  return [
    may("approve") && choice("yes", wasTried ? again : proposalOf(item) ? publish : yes),
    may("approve") && (subject === "budget" || subject === "allowance") && !isCallLimit && choice("amount", texts.changeAmount, "amount"),
    may("approve") && wasTried && choice("happened", happened, "result"),
    may("substitute") && !isCallLimit && choice("other", texts.substitute, "service"),
    may("reject") && choice("no", isOwn ? texts.withdraw : texts.reject, "reason"),
    may("revise") && choice("back", texts.revise, "reason"),
    delegate,
  ].filter((it) => it !== false);
}

/** Whether the step may have run after the backup that the database was restored from. */
function isRestored({ approval }: InboxItem): boolean {
  const detail = approval?.detail as { restored?: boolean } | null | undefined;
  return detail?.restored === true;
}

/** Of a step: how often it has begun. */
export function triesOf({ approval }: InboxItem): number {
  const detail = approval?.detail as { tries?: number } | null | undefined;
  return detail?.tries ?? 0;
}

function remedies(item: InboxItem): Choice[] {
  switch (item.kind) {
    case "task":
      return [
        choice("yes", texts.retryTask),
        choice("back", texts.editTask, "payload"),
        choice("seen", texts.acknowledge),
      ];
    case "question":
      if (item.question?.connection) return [choice("decline", connections.decline)];
      return item.question?.kind === "approval"
        ? [choice("confirm", texts.confirm), choice("decline", texts.decline)]
        : [choice("answer", texts.answer, "answer")];
    case "run":
      return [choice("yes", texts.retryRun)];
    case "schedule":
      return [choice("yes", texts.activate)];
    case "stop":
      return [choice("yes", stopOf(item).scope === "all" ? texts.release : texts.resume)];
    case "starved":
    case "stuck":
      return [choice("no", texts.cancelTask, "maybe-reason")];
    default:
      return [];
  }
}
