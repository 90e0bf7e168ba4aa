/** What the API's words for how things stand are for people. */
export const texts = {
  marks: {
    queued: "Queued",
    working: "Working",
    waiting: "Waiting",
    person: "Needs attention",
    done: "Done",
    failed: "Failed",
    off: "Inactive",
  },
  tasks: {
    BLOCKED: "Blocked",
    AWAITING_APPROVAL: "Needs approval",
    SCHEDULED: "Scheduled",
    TODO: "To do",
    IN_PROGRESS: "In progress",
    WAITING: "Waiting",
    DONE: "Done",
    SKIPPED: "Skipped",
    FAILED: "Failed",
    CANCELLED: "Cancelled",
  },
  runs: {
    RUNNING: "Running",
    PAUSED: "Paused",
    COMPLETED: "Completed",
    FAILED: "Failed",
    CANCELLED: "Cancelled",
  },
  sandboxes: {
    REQUESTED: "Requested",
    PROVISIONING: "Starting",
    RUNNING: "Running",
    SUSPENDED: "Suspended",
    TERMINATING: "Terminating",
    TERMINATED: "Terminated",
    FAILED: "Failed",
    LOST: "Lost",
  },
  /** What a task can wait for. */
  waits: {
    money: "Needs budget",
    people: "Needs approval",
    event: "Awaiting event",
    time: "Sleeping",
    children: "Awaiting child tasks",
    tasks: "Awaiting dependencies",
  },
  /** The entries of the ledger. */
  charges: {
    hold: "Held",
    settle: "Spent",
    release: "Released",
    overage: "Overage",
    adjustment: "Corrected",
  } as Record<string, string>,
  /** What waits for people. */
  matters: {
    command: "Command",
    publish: "Publication",
    sandbox: "Sandbox",
    step: "Run-once step",
    task: "Task",
    budget: "Budget",
    allowance: "Member's budget",
    grant: "Standing approval",
    item: "Marketplace",
    failed: "Failed task",
    run: "Failed run",
    schedule: "Schedule paused automatically",
    stop: "Stopped by a user",
    starved: "No matching agent",
    stuck: "Stuck task",
  },
  toolCall: "Tool call",
  paused: "Work is paused",
  stops: {
    all: "All work is stopped",
    agent: "An agent is paused",
    service: "A service is paused",
    run: "A workflow run is paused",
    task: "A task is paused",
  } as Record<string, string>,
};

export type State = keyof typeof texts.marks;
export type Matter = keyof typeof texts.matters;
