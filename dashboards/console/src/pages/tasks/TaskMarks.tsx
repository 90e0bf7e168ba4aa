import {
  Clock,
  CornerDownRight,
  Flame,
  Globe,
  Hand,
  ListTree,
  MessageCircleQuestionMark,
  Radio,
  Wallet,
  Workflow,
} from "lucide-react";
import { useStops } from "@/app";
import { texts } from "@/texts/tasks";
import { Badge, Tooltip } from "@/ui";
import { isWait, type Wait as WaitKind, waitWords } from "@/ui/waits";
import type { Task } from "./task";

const signs = {
  people: { icon: Hand, tone: "text-person" },
  money: { icon: Wallet, tone: "text-person" },
  question: { icon: MessageCircleQuestionMark, tone: "text-person" },
  event: { icon: Radio, tone: "text-waiting" },
  time: { icon: Clock, tone: "text-waiting" },
  children: { icon: ListTree, tone: "text-waiting" },
  tasks: { icon: ListTree, tone: "text-waiting" },
} satisfies Record<WaitKind, unknown>;

const waitsOfStatus: Partial<Record<Task["status"], WaitKind>> = {
  BLOCKED: "tasks",
  SCHEDULED: "time",
};

/** What it waits for, also where the status says it. */
export function Wait({ task }: { task: Task }) {
  const wait = task.waits_for ?? waitsOfStatus[task.status] ?? null;
  if (!isWait(wait)) return null;
  const { icon: Icon, tone } = signs[wait];
  return (
    <span className={`flex min-w-0 items-center gap-1 text-xs ${tone}`}>
      <Icon aria-hidden className="size-4 shrink-0" />
      <span className="truncate">{waitWords[wait]}</span>
    </span>
  );
}

interface TaskMarksProps {
  task: Task;
  /** Where it is said in words beside them. */
  withoutWait?: boolean;
}

/** What is special about a task, in small signs. */
export function TaskMarks({ task: { waits_for: wait, ...task }, withoutWait = false }: TaskMarksProps) {
  const stops = useStops().data?.stops ?? [];
  const isPaused = !task.finished_at && stops.some(({ scope_id }) => scope_id && [task.id, task.workflow_run_id].includes(scope_id));
  const marks = [
    !withoutWait && isWait(wait) && { ...signs[wait], text: waitWords[wait] },
    task.is_flagged && { icon: Flame, tone: "text-person", text: texts.marks.flagged },
    task.trust === "external" && { icon: Globe, tone: "text-person", text: texts.marks.external },
    task.workflow_run_id && { icon: Workflow, tone: "text-muted", text: texts.marks.run },
    task.parent_task_id && { icon: CornerDownRight, tone: "text-muted", text: texts.marks.child },
  ];
  return (
    <>
      {isPaused && <Badge tone="amber">{texts.marks.paused}</Badge>}
      {marks.map(
        (mark) =>
          mark && (
            <Tooltip key={mark.text} text={mark.text}>
              <mark.icon role="img" aria-label={mark.text} className={`size-4 shrink-0 ${mark.tone}`} />
            </Tooltip>
          ),
      )}
    </>
  );
}

/** Only what is out of the ordinary has one. */
export function PriorityBadge({ task: { priority } }: { task: Pick<Task, "priority"> }) {
  if (priority === "MEDIUM") return null;
  // Hues are for states: the most urgent has ink.
  const word = texts.priorities[priority];
  return <Badge>{priority === "CRITICAL" ? <span className="font-medium text-ink">{word}</span> : word}</Badge>;
}
