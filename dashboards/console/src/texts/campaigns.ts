import { formatCount, formatMoney } from "@/lib/format";

const counted = (count: number, one: string, many: string) =>
  `${formatCount(count)} ${count === 1 ? one : many}`;
const diffs = (count: number) => counted(count, "diff", "diffs");

export const texts = {
  open: "Open campaign",
  assignments: "Assignments",
  run: "Run details",
  none: "No assignments yet",
  noneBody: "They appear when the task templates before them are done. See Run details.",
  notLoaded: (reason: string) => `The campaign's table could not be updated. ${reason}`,

  all: "All",
  byState: "Filter by state",
  find: "Find a repository",
  repository: "Repository",
  state: "State",
  asksOther: "To start or continue",
  hasVoted: "You have voted",
  goal: "Goal",
  goals: { met: "Met", failed: "Failed", not_run: "Not run" } as Record<string, string>,
  unmetOnBase: "Not met",
  verification: "Verification",
  verdicts: { passed: "Passed", failed: "Failed" } as Record<string, string>,
  size: "Size",
  cost: "Cost",
  pull: "Pull request",
  repositories: "Repositories",
  changed: "Changed",
  pulls: "Pull requests",
  merged: (count: number) => `(${formatCount(count)} merged)`,

  budget: "Run's budget",
  budgetSpent: "The run's budget is spent",
  budgetWaits: (count: number) => `${counted(count, "task waits", "tasks wait")} for it.`,
  raiseOnce: "When an admin raises its limit, the whole campaign continues.",
  byRequest: "A supervisor can raise it for one task at a time, by approving its request.",
  openRequests: "Open budget requests",
  thisRun: "this run",
  budgetDefault: (usd: number | undefined) =>
    usd === undefined ? "Default: no limit." : `Default: the workflow's ${formatMoney(usd)}.`,

  review: (count: number) => `Review ${diffs(count)}`,
  reviewTitle: (workflow: string) => `Diffs of ${workflow}`,
  back: "Back to campaign",
  next: "Next diff",
  previous: "Previous diff",
  waiting: (count: number) => `${counted(count, "diff waits", "diffs wait")} for you`,
  allReviewed: "No more diffs wait for you",
  gone: "This diff no longer waits",
  goneBody: "It was decided, edited or withdrawn.",
  leftGroup: (repositories: string[]) =>
    `Changed or decided meanwhile, and no longer part of your decision: ${repositories.join(", ")}`,
  sameChange: (count: number) => `The same change in ${formatCount(count)} repositories`,
  sameChangeBody: "Your decision applies to each. The texts of the others follow the diff.",
  others: "The same change in other repositories",
  inContext: "Diff in this repository",
  separate: "Review separately",
  regroup: "Group equal changes",
  forEach: (label: string, count: number) => `${label} (${formatCount(count)})`,
  notSent: (failed: number, all: number) =>
    `Your decision was not recorded for ${formatCount(failed)} of ${diffs(all)}`,
};
