import type { Schemas } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/tasks";
import { texts as toolTexts } from "@/texts/tools";
import { type Span, type State, taskMark, taskWord } from "@/ui";
import { callMark, callTitle, type ModelCall } from "@/ui/model-call";
import { TOOL_STEP } from "@/ui/once-effects";
import { isFinished } from "./task";

type Timeline = Schemas["Timeline"];
type Step = Timeline["steps"][number];
type ToolCall = Schemas["ToolCall"];

const toolStates: Record<ToolCall["outcome"], State> = {
  running: "working",
  succeeded: "done",
  failed: "failed",
  unknown: "person",
  waiting: "person",
  rejected: "off",
  refused: "off",
};

const stepStates: Partial<Record<string, State>> = {
  RUNNING: "working",
  DONE: "done",
  FAILED: "failed",
  ASKED: "person",
  ALLOWED: "queued",
};

/**
 * A task's time as bars: what it waited for, its attempts, in each its steps and calls, then its
 * children. What ended in an instant has no bar.
 */
export function spansOf(timeline: Timeline, calls: readonly ModelCall[] = [], tools: readonly ToolCall[] = []): Span[] {
  // Attempt 0 has the steps that a fork inherited and did not run.
  const steps = timeline.steps.filter(({ key, attempt }) => attempt !== 0 && !TOOL_STEP.test(key));
  const parts = new Set(
    [
      ...steps.map((step) => ({ attempt: step.attempt, span: spanOfStep(step) })),
      // Listed newest first, and several can start in one millisecond.
      ...calls.map((call) => ({ attempt: call.attempt, span: spanOfCall(call) })).reverse(),
      ...tools.map((call) => ({ attempt: call.attempt, span: spanOfTool(call) })).reverse(),
    ].sort((one, other) => new Date(one.span.start).getTime() - new Date(other.span.start).getTime()),
  );
  const phases = timeline.phases
    .filter((phase) => !isFinished(phase.status))
    .flatMap((phase) => {
      const isAttempt = phase.status === "IN_PROGRESS";
      const inside = isAttempt ? [...parts].filter(({ attempt }) => attempt === phase.attempt) : [];
      for (const part of inside) parts.delete(part);
      const next = timeline.phases[timeline.phases.indexOf(phase) + 1];
      const previous = timeline.phases[timeline.phases.indexOf(phase) - 1];
      const asked =
        phase.status === "AWAITING_APPROVAL" &&
        previous?.status === "IN_PROGRESS" &&
        undecidedCall(tools.filter(({ attempt }) => attempt === previous.attempt));
      const waitOf = asked && asked.approver ? toolTexts.confirmationOf : toolTexts.approvalOf;
      const wait = asked ? waitOf(toolName(asked)) : taskWord(phase.status);
      const span: Span = {
        id: `phase:${phase.id}`,
        label: isAttempt ? texts.attempt(phase.attempt) : wait,
        start: phase.since,
        end: phase.until,
        state: isAttempt ? outcomeOf(next?.status) : taskMark(phase.status),
        cost: phase.spent_usd,
        held: phase.held_usd,
      };
      return [span, ...inside.map((part) => ({ ...part.span, depth: 1 }))];
    });
  const children = timeline.children.map((child) => ({
    id: `task:${child.id}`,
    label: child.title,
    start: child.created_at,
    end: child.finished_at,
    state: taskMark(child.status),
    cost: child.spent_usd,
    held: child.held_usd,
  }));
  return [...phases, ...[...parts].map((part) => part.span), ...children];
}

/** The call that an attempt was suspended for. One that was decided in place has a second row. */
function undecidedCall(calls: readonly ToolCall[]): ToolCall | undefined {
  const decided = new Set(calls.filter(({ outcome }) => outcome !== "waiting").map((call) => call.approval_id));
  return calls.find(({ outcome, approval_id }) => outcome === "waiting" && !decided.has(approval_id));
}

function spanOfStep(step: Step): Span {
  const isWait = step.effect === "wait";
  return {
    id: `step:${step.key}`,
    label: step.key,
    start: step.started_at,
    end: step.finished_at,
    state: isWait && step.status !== "FAILED" ? "waiting" : (stepStates[step.status] ?? "off"),
    cost: step.cost_usd,
  };
}

function spanOfCall(call: ModelCall): Span {
  return {
    id: `call:${call.id}`,
    label: callTitle(call),
    start: call.created_at,
    end: call.outcome === "running" ? null : Date.parse(call.created_at) + (call.duration_ms ?? 0),
    state: callMark(call),
    cost: call.cost_usd,
    presumed: call.presumed,
  };
}

function spanOfTool(call: ToolCall): Span {
  return {
    id: `tool:${call.id}`,
    label: call.replayed ? toolTexts.replayOf(toolName(call)) : toolName(call),
    start: call.created_at,
    end: call.outcome === "running" ? null : (call.finished_at ?? call.created_at),
    state: toolStates[call.outcome],
    cost: call.cost_usd,
  };
}

export function toolName({ server, tool }: ToolCall): string {
  return spelledOut(server ? `${server}/${tool}` : tool);
}

/** How an attempt ended, by what the task became after it. */
function outcomeOf(next: Schemas["TaskStatus"] | undefined): State {
  if (next === undefined) return "working";
  // It left the agent to wait, or to be tried again.
  if (next === "TODO" || next === "SCHEDULED") return "failed";
  return next === "WAITING" || next === "AWAITING_APPROVAL" ? "done" : taskMark(next);
}
