import type { Schemas } from "@/api";
import { texts } from "@/texts/tasks";
import { type Option, type State, taskMark, taskWord } from "@/ui";

export type Task = Schemas["Task"];
export type Status = Schemas["TaskStatus"];
export type Priority = Schemas["TaskPriority"];

/** The filters of the task list. */
export interface TaskQuery {
  text?: string;
  q?: string;
  status?: Status;
  priority?: Priority;
  agent_id?: string;
  workflow_run_id?: string;
  customer?: string;
  conversation?: string;
  flagged?: boolean;
  trust?: Schemas["Trust"];
  since?: string;
  until?: string;
  event?: string;
}

export const statuses: readonly Status[] = [
  "TODO",
  "IN_PROGRESS",
  "AWAITING_APPROVAL",
  "WAITING",
  "BLOCKED",
  "SCHEDULED",
  "DONE",
  "SKIPPED",
  "FAILED",
  "CANCELLED",
];

export const priorities: readonly Option<Priority>[] = (
  ["CRITICAL", "HIGH", "MEDIUM", "LOW"] as const
).map((value) => ({ value, label: texts.priorities[value] }));

export interface BoardColumn {
  title: string;
  state: State;
  statuses: readonly Status[];
  /** Hidden while it is empty. */
  isRare?: boolean;
}

/** The board from left to right: what moves, what waits for somebody, what is over. */
export const boardColumns: readonly BoardColumn[] = [
  { title: texts.columns.waiting, state: "waiting", statuses: ["WAITING", "BLOCKED", "SCHEDULED"] },
  { title: texts.columns.queued, state: "queued", statuses: ["TODO"] },
  { title: texts.columns.working, state: "working", statuses: ["IN_PROGRESS"] },
  { title: texts.columns.person, state: "person", statuses: ["AWAITING_APPROVAL"] },
  { title: texts.columns.done, state: "done", statuses: ["DONE"] },
  { title: texts.columns.failed, state: "failed", statuses: ["FAILED"] },
  { title: texts.columns.cancelled, state: "off", statuses: ["CANCELLED", "SKIPPED"], isRare: true },
];

export const isFinished = (status: Status) =>
  ["DONE", "SKIPPED", "FAILED", "CANCELLED"].includes(status);

/** How many attempts continued one that had stopped to wait. They use no retry. */
export function resumptions(phases: readonly { status: Status }[]): number {
  const last = phases.findLastIndex(({ status }) => status === "IN_PROGRESS");
  const isWait = (status: Status) => status === "WAITING" || status === "AWAITING_APPROVAL";
  return phases.filter(({ status }, at) => at < last && isWait(status) && phases[at - 1]?.status === "IN_PROGRESS").length;
}

/** Why each action cannot be done now; null: it can. The database decides the same way. */
export function obstacles({ status }: Pick<Task, "status">) {
  const finished = isFinished(status) ? texts.isFinished : null;
  const workedOn = status === "IN_PROGRESS" ? texts.isWorkedOn : null;
  const begun = status === "WAITING" ? texts.hasBegun : null;
  const isLost = status === "FAILED" || status === "CANCELLED";
  return {
    // What has failed is mended and tried again.
    edit: status === "FAILED" ? null : (finished ?? workedOn ?? begun),
    cancel: finished,
    pause: finished,
    retry: isLost ? null : finished ?? texts.isOpen,
    remove: workedOn,
  };
}

/** The board's cards by column. Of a task that came twice, the later answer counts. */
export function byColumn(tasks: readonly Task[]): Task[][] {
  const latest = new Map(tasks.map((task) => [task.id, task]));
  // Ids are made in the order of time.
  const sorted = [...latest.values()].sort((one, other) => (one.id < other.id ? 1 : -1));
  return boardColumns.map((column) => sorted.filter((task) => column.statuses.includes(task.status)));
}

export const statusOptions: readonly Option<Status>[] = statuses.map((value) => ({
  value,
  label: taskWord(value),
}));

export { taskMark, taskWord };
