import { texts } from "@/texts/overview";
import type { State } from "@/ui";
import type { OverallBudget } from "@/ui/budgets-card";
import type { Limit, Overview } from "./types";

/** Something that is not as it should be, and the page that shows it. */
export interface Problem {
  text: string;
  /** Red only where something is stopped or has spent its budget. */
  tone: "failed" | "person";
  /** Now, and not only soon. */
  isWrong?: boolean;
  to: string;
  search?: Record<string, string>;
}

const NEAR_LIMIT = 0.9;

/** What is wrong, the worst first. */
export function problemsOf(overview: Overview, budgets: readonly OverallBudget[] = []): Problem[] {
  const { limits, hours } = overview;
  const here = agentsHere(overview);
  const queued = tasksOf(overview, "TODO");
  // The hour that has just begun says little.
  const failures = hours.slice(-2).reduce((sum, hour) => sum + hour.failed, 0);
  // A task that was retried or deleted since is not on the board as failed.
  const failed = Math.min(failures, tasksOf(overview, "FAILED"));
  const waiting = (kind: string) => overview.waiting.find((it) => it.kind === kind)?.items ?? 0;
  const stuck = waiting("stuck");
  const starved = waiting("starved");
  const stuckInbox = { to: "/inbox", search: { part: "stuck" } };
  const problems: (Problem | false)[] = [
    overview.stopped && { text: texts.stopHolds, tone: "failed", isWrong: true, ...stuckInbox },
    ...budgets.filter((budget) => usedShare(budget) >= NEAR_LIMIT).map(budgetProblem),
    ...limits
      .filter((limit) => limit.status === "SUSPENDED")
      .map((limit): Problem => {
        return { text: texts.suspended(limit.service), tone: "failed", isWrong: true, to: "/services" };
      }),
    stuck > 0 && { text: texts.stuck(stuck), tone: "person", isWrong: true, ...stuckInbox },
    here === 0 &&
      queued > 0 && { text: texts.noAgents(queued), tone: "person", isWrong: true, to: "/agents" },
    here > 0 &&
      starved > 0 && { text: texts.starved(starved), tone: "person", isWrong: true, ...stuckInbox },
    failed > 0 && {
      text: texts.failed(failed),
      tone: "person",
      to: "/tasks",
      search: { status: "FAILED" },
    },
    ...limits
      .filter((limit) => limit.status === "ACTIVE" && usedShare(limit) >= NEAR_LIMIT)
      .map((limit): Problem => {
        const left = Math.max(0, Math.floor((1 - usedShare(limit)) * 100));
        return { text: texts.nearLimit(limit.service, left), tone: "person", to: "/services" };
      }),
  ];
  return problems.filter((it) => it !== false);
}

function budgetProblem(budget: OverallBudget): Problem {
  const left = 1 - usedShare(budget);
  return left > 0
    ? { text: texts.budgetLeft(budget.label, Math.floor(left * 100)), tone: "person", to: "/budgets" }
    : { text: texts.budgetSpent(budget.label), tone: "failed", isWrong: true, to: "/budgets" };
}

/** The answer to "is everything all right?". */
export function verdictOf(overview: Overview, problems: readonly Problem[]): { state: State; text: string } {
  const worst = problems.find((problem) => problem.isWrong);
  if (overview.stopped) return { state: "failed", text: texts.stopped };
  if (worst) return { state: worst.tone, text: texts.wrong(problems.length) };
  if (problems.length > 0) return { state: "person", text: texts.watch(problems.length) };
  const isWorking = tasksOf(overview, "IN_PROGRESS") + tasksOf(overview, "TODO") > 0;
  return { state: "done", text: isWorking ? texts.fine : texts.idle };
}

export function usedShare(limit: Pick<Limit, "spent_usd" | "held_usd" | "budget_usd">): number {
  const used = limit.spent_usd + limit.held_usd;
  return limit.budget_usd > 0 ? used / limit.budget_usd : used > 0 ? 1 : 0;
}

export function tasksOf({ queue }: Overview, status: Overview["queue"][number]["status"]): number {
  return queue.find((it) => it.status === status)?.tasks ?? 0;
}

/** Agents that can take work. */
export function agentsHere({ agents }: Overview): number {
  const here = agents.filter(({ status }) => status === "IDLE" || status === "BUSY");
  return here.reduce((sum, it) => sum + it.agents, 0);
}

/** Whether the project has no tasks, agents or requests. It can still use gateway keys. */
export function isNew({ queue, agents, waiting }: Overview): boolean {
  return [...queue.map((it) => it.tasks), ...agents.map((it) => it.agents), waiting.length].every(
    (count) => count === 0,
  );
}

/** Whether the budget that the demo uses up (dev/demo/src/present) is still among the problems. */
export function hasDemoProblems({ limits }: Overview): boolean {
  return limits.some((limit) => limit.service === "image-model" && limit.status === "SUSPENDED");
}
