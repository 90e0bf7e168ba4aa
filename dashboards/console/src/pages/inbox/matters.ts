import type { InboxItem, Matter } from "@/ui/waiting";
import { matterOf } from "@/ui/waiting";

/** What the list can be narrowed to. */
export const parts = ["approvals", "money", "questions", "answers", "failed", "stuck"] as const;
export type Part = (typeof parts)[number];

const partOf: Record<Matter, Part> = {
  task: "approvals",
  grant: "approvals",
  item: "approvals",
  budget: "money",
  allowance: "money",
  command: "questions",
  publish: "questions",
  sandbox: "questions",
  step: "questions",
  question: "answers",
  failed: "failed",
  run: "failed",
  schedule: "failed",
  stop: "stuck",
  starved: "stuck",
  stuck: "stuck",
};

export function isIn(part: string | undefined, item: InboxItem): boolean {
  return !part || !(parts as readonly string[]).includes(part) || partOf[matterOf(item)] === part;
}

/** How many items each part has. */
export function counted(items: readonly InboxItem[]): Record<Part, number> {
  const counts = { approvals: 0, money: 0, questions: 0, answers: 0, failed: 0, stuck: 0 };
  for (const item of items) counts[partOf[matterOf(item)]] += 1;
  return counts;
}

/** The task that it is about, if it is about one. */
export function taskIdOf({ id, kind, approval, question }: InboxItem): string | null {
  if (question) return question.task_id;
  if (approval) return ["grant", "item", "allowance"].includes(approval.subject) ? null : approval.subject_id;
  return ["task", "starved", "stuck"].includes(kind) ? id : null;
}

/** The item with this id, or else the first request about the task, grant or marketplace item with it. */
export function linkedItem(items: readonly InboxItem[], id: string): InboxItem | undefined {
  return items.find((it) => it.id === id) ?? items.find((it) => (it.question?.task_id ?? it.approval?.subject_id) === id);
}

/** Whether what is approved is the task itself, and not bytes that came with the question. */
export function isAboutTask({ approval }: InboxItem): boolean {
  return approval?.subject === "task" || approval?.subject === "step";
}

/** Of what is paused: "agent 0193..." is its title. */
export function stopOf(item: InboxItem): { scope: string; id: string | null } {
  const [scope = "", id = null] = item.title?.split(" ") ?? [];
  return { scope, id };
}
