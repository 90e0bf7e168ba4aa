import type { Schemas } from "@/api/types";
import { spelledOut } from "@/lib/hidden";
import { type Matter, texts } from "@/texts/states";
import type { State } from "./mark";

/** What waits for people, as the inbox has it. */
export type InboxItem = Schemas["InboxItem"] & {
  cost_usd?: number | null;
  snoozed_until?: string | null;
};

/** Asks whether an attempt does the same work as before, or whether a call repeats an earlier one. */
export type ReplayQuestion = NonNullable<InboxItem["replay_question"]>;

/** What it is about: the subject of an approval, or what else went wrong. */
export type { Matter };

const matters: Record<Matter, State> = {
  command: "person",
  publish: "person",
  sandbox: "person",
  step: "person",
  task: "person",
  budget: "person",
  allowance: "person",
  grant: "person",
  item: "person",
  question: "person",
  failed: "failed",
  run: "failed",
  schedule: "failed",
  stop: "off",
  starved: "waiting",
  stuck: "waiting",
};

export function matterOf({ kind, approval }: Pick<InboxItem, "kind" | "approval">): Matter {
  // A task that failed is another matter than one that asks whether it may run.
  const name = approval?.subject ?? (kind === "task" ? "failed" : kind);
  return name in matters ? (name as Matter) : "command";
}

/** The tool call that an approval is about, if any. */
export function toolOf({ approval }: Pick<InboxItem, "approval">): { name: string; callId: string } | null {
  const { tool, tool_call_id } = (approval?.detail ?? {}) as { tool?: string; tool_call_id?: string };
  return tool && tool_call_id ? { name: tool, callId: tool_call_id } : null;
}

/** The id of the proposal that an approval would publish, if any. */
export function proposalOf({ approval }: Pick<InboxItem, "approval">): string | null {
  return ((approval?.detail ?? {}) as { proposal_id?: string }).proposal_id ?? null;
}

interface ProposalFacts {
  title: string;
  repository?: string;
  verdict?: Schemas["Verdict"];
  /** Null without a goal. */
  goal?: string | null;
  files: number;
  additions: number;
  deletions: number;
  cost_usd: number;
}

/** A proposal in brief. An old request may lack it, or its optional members. */
export function proposalFactsOf({ approval }: Pick<InboxItem, "approval">): ProposalFacts | undefined {
  return ((approval?.detail ?? {}) as { proposal?: ProposalFacts }).proposal;
}

/** Whether approving a proposal also merges it. The database keeps this in the summary while an order stands. */
export function isAlsoMerged(item: InboxItem): boolean {
  return proposalOf(item) !== null && (item.approval?.summary ?? "").includes("A standing order also merges it");
}

/** The repository that an approval would publish to. In an old request, only the summary names it. */
export function repositoryOf(item: Pick<InboxItem, "approval">): string | undefined {
  if (!proposalOf(item)) return undefined;
  return proposalFactsOf(item)?.repository ?? /^Publish a change to (\S+)\. /.exec(item.approval?.summary ?? "")?.[1];
}

/** The policies that ask in a request, as they were when it was made. Empty for any other request. */
export function policiesOf({ approval }: Pick<InboxItem, "approval">): { name: string; reason: string }[] {
  return ((approval?.detail ?? {}) as { policies?: { name: string; reason: string }[] }).policies ?? [];
}

/** For a task that has reached the limit on its paid calls: that limit. */
export function callLimitOf({ approval }: Pick<InboxItem, "approval">): number | undefined {
  return approval?.subject === "budget" ? ((approval.detail ?? {}) as { call_limit?: number }).call_limit : undefined;
}

export function matterWord(item: Pick<InboxItem, "kind" | "approval" | "question" | "replay_question">): string {
  if (item.question?.kind === "approval") return texts.confirmation;
  if (item.question?.connection) return texts.connection;
  if (callLimitOf(item)) return texts.callLimit;
  if (item.replay_question) return item.replay_question.kind === "changed" ? texts.changedAttempt : texts.repeatedCall;
  const policies = policiesOf(item).map(({ name }) => name);
  if (policies.length > 0) return texts.askedBy(policies);
  if (proposalOf(item)) return texts.proposal;
  if (!toolOf(item)) return texts.matters[matterOf(item)];
  return item.approval?.subject === "step" ? texts.callInDoubt : texts.toolCall;
}

export function matterMark(item: Pick<InboxItem, "kind" | "approval">): State {
  return matters[matterOf(item)];
}

/** The one line by which people know it. */
export function itemTitle(item: InboxItem): string {
  const { approval } = item;
  if (item.kind === "stop") return texts.stops[item.title?.split(" ")[0] ?? ""] ?? texts.paused;
  if (item.question) return firstLine(item.question.text) ?? matterWord(item);
  const proposed = proposalOf(item) && (proposalFactsOf(item)?.title ?? item.title);
  if (proposed) return spelledOut(proposed);
  if (item.call) return spelledOut(item.call);
  if (item.replay_question) return spelledOut([filled(item.title), item.replay_question.text].filter(Boolean).join(": "));
  const written = typeof approval?.action === "string" ? firstLine(approval.action) : null;
  return (
    filled(approval?.summary) ??
    (approval?.subject === "grant" ? written : null) ??
    filled(item.title) ??
    written ??
    filled(item.why) ??
    matterWord(item)
  );
}

function firstLine(text: string): string | null {
  return filled(text.split("\n").find((line) => line.trim() !== "")?.slice(0, 200));
}

function filled(text: string | null | undefined): string | null {
  return text?.trim() ? text : null;
}
