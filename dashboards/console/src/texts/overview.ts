import { formatCount } from "@/lib/format";

function counted(count: number, one: string, many: string): string {
  return `${formatCount(count)} ${count === 1 ? one : many}`;
}

/** At least so many, when counting ended there. */
function tasks(count: number, isMore = false): string {
  return isMore ? `More than ${formatCount(count)} tasks` : counted(count, "task", "tasks");
}

export const texts = {
  title: "Overview",
  demo: "This is the demo",
  demoBody:
    "It used up a budget and failed a task on purpose, with simulated money. Its agents are waiting for your approval.",
  demoAction: "Start in the inbox",
  now: "Status",
  fine: "Running normally",
  idle: "Idle",
  stopped: "Everything is stopped",
  wrong: (count: number) =>
    count === 1 ? "1 problem needs attention" : `${count} problems need attention`,
  watch: (count: number) => counted(count, "warning", "warnings"),
  work: (working: number, queued: number, agents: number) =>
    `${counted(working, "task", "tasks")} in progress, ${formatCount(queued)} queued, ${counted(agents, "agent", "agents")} online`,
  others: (count: number) => `and ${count} more`,

  stopHolds: "Agents cannot claim tasks or spend money until work is resumed",
  suspended: (service: string) => `${service} has used up its budget`,
  nearLimit: (service: string, percent: number) => `${service} has ${percent}% of its budget left`,
  budgetLeft: (budget: string, percent: number) => `${budget} has ${percent}% left`,
  budgetSpent: (budget: string) => `${budget} is used up`,
  noAgents: (count: number) => `${tasks(count)} queued, but no agent is online`,
  failed: (count: number) => `${tasks(count)} failed in the last two hours`,
  stuck: (count: number) => `${tasks(count)} stuck`,
  starved: (count: number) => `${tasks(count)} that no online agent can claim`,

  cost: "Spent today",
  held: "reserved",
  lastDay: "in the last 24 hours",
  runsOut: "may run out",
  lasts: "No service is forecast to run out of budget.",

  waiting: "Waiting for you",
  waitingOthers: "Waiting for an approver",
  nothingWaits: "The inbox is empty.",
  openInbox: "Open inbox",
  kinds: {
    approval: (count: number) => counted(count, "approval", "approvals"),
    task: (count: number) => counted(count, "failure to review", "failures to review"),
    question: (count: number) => counted(count, "question to a customer", "questions to customers"),
    run: (count: number) => counted(count, "failed run", "failed runs"),
    schedule: (count: number) => counted(count, "paused schedule", "paused schedules"),
    stop: (count: number) => counted(count, "stop or pause", "stops or pauses"),
    starved: (count: number) => `${formatCount(count)} without an agent`,
    stuck: (count: number) => `${formatCount(count)} stuck`,
  } as Record<string, (count: number) => string>,
  longest: "Waiting longest",
  external: "Untrusted",

  suspendedMark: "Suspended",
  putOffMark: "Deferred",
  backAt: "Resumes",

  day: "Last 24 hours",
  tasksChart: "Tasks per hour",
  costChart: "Cost per hour",
  done: "Done",
  failedSeries: "Failed",
  spent: "Spent",

  queue: "Tasks",
  allTasks: "All tasks",
  more: (count: number) => `${formatCount(count)}+`,
  agents: "Agent activity",
  allAgents: "All agents",
  nobodyWorks: "No agent is running a task.",
  agentWords: { BUSY: "Working", IDLE: "Idle", OFFLINE: "Offline", DEACTIVATED: "Deactivated" },

  nothingYet: "No recent activity",
  nothingYetBody: "Spending, tasks and problems appear here once a key or an agent is in use.",
  ownKey: "Create a key",
  ownAgent: "Register an agent",
};
