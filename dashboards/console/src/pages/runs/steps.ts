import type { Schemas } from "@/api";
import { formatDuration, formatMoney } from "@/lib/format";
import { type State, taskMark, taskWord } from "@/ui/mark";
import { waitWord } from "@/ui/waits";

type Step = Schemas["RunTemplate"];

/** A task of the run that goes on only when something happens. */
export type Held = Pick<Schemas["Task"], "status" | "waits_for">;

/** How a step stands. One that has begun and that no agent took yet waits for its turn, or for what holds it. */
export function stateOf(step: Step, held: Held | undefined): State {
  if (step.status !== "IN_PROGRESS") return taskMark(step.status);
  if (held) return taskMark(held.status);
  return step.started_at ? "working" : "queued";
}

export function wordOf(step: Step, held: Held | undefined): string {
  if (step.status !== "IN_PROGRESS") return taskWord(step.status);
  if (held) return waitWord(held) ?? taskWord(held.status);
  return taskWord(step.started_at ? "IN_PROGRESS" : "TODO");
}

/** What holds each step, by its template. Others of a list may go on: then only people hold it. */
export function heldSteps<T extends Held & Pick<Schemas["Task"], "template_id">>(
  steps: readonly Step[],
  templates: readonly Pick<Schemas["Template"], "id" | "key">[],
  tasks: readonly T[],
): ReadonlyMap<string, T> {
  const lists = new Set(steps.filter((step) => typeof step.items === "number").map(({ key }) => key));
  const keys = new Map(templates.map((template) => [template.id, template.key]));
  const held = new Map<string, T>();
  for (const task of tasks) {
    const key = keys.get(task.template_id ?? "");
    if (!key) continue;
    const isAsked = task.status === "AWAITING_APPROVAL";
    if (isAsked || (!lists.has(key) && !held.has(key))) held.set(key, task);
  }
  return held;
}

/** Whether its result is that of another run, which this one was forked from. */
export function isReused(step: Step, run: Pick<Schemas["Run"], "forked_from">): boolean {
  return !!run.forked_from && step.status === "DONE" && !step.started_at;
}

/** Below its name in the graph: how far it is, what it took and cost. */
export function detailOf(step: Step): string {
  const took =
    step.started_at && step.finished_at
      ? Date.parse(step.finished_at) - Date.parse(step.started_at)
      : null;
  const parts = [
    typeof step.items === "number" && `${step.done} of ${step.items}`,
    took !== null && formatDuration(took),
    step.cost_usd > 0 && formatMoney(step.cost_usd),
  ];
  return parts.filter(Boolean).join(" · ");
}

const endedWell = new Set<Schemas["TaskStatus"]>(["DONE", "SKIPPED"]);

/** The steps that a new run can begin at: all before them have ended well. In the order of the templates. */
export function forkable(steps: readonly Step[]): Step[] {
  const isBehind = new Map<string, boolean>();
  return steps.filter((step) => {
    const isReady = step.depends_on.every((key) => isBehind.get(key) ?? true);
    isBehind.set(step.key, isReady && endedWell.has(step.status));
    return isReady;
  });
}

/** Where people most likely want to begin: what failed first, else the first of all. */
export function likelyFork(steps: readonly Step[]): string | null {
  const possible = forkable(steps);
  const failed = possible.find(({ status }) => status === "FAILED" || status === "CANCELLED");
  return (failed ?? possible[0])?.key ?? null;
}
