import { devartCommand, formatCount } from "@/lib/format";

const hours = (count: number) => (count === 1 ? "hour" : `${count} hours`);

export const texts = {
  title: "Agents",
  id: "ID",
  table: "Agents and their current tasks",

  status: "Status",
  statuses: {
    IDLE: "Idle",
    BUSY: "Working",
    OFFLINE: "Offline",
    DEACTIVATED: "Deactivated",
  },
  paused: "Paused",
  neverSeen: "Never connected",

  agent: "Agent",
  worksOn: "Current task",
  more: (count: number) => `+${count}`,
  hours: "Time range",
  lane: (count: number) => `Last ${hours(count)}`,
  laneLabel: (count: number, done: number, failed: number, working: number) => {
    if (count === 0) return "No activity in this period";
    const parts = [done > 0 && `${done} done`, failed > 0 && `${failed} failed`, working > 0 && `${working} running`];
    const rest = parts.filter((it) => it !== false).join(", ");
    return `${count === 1 ? "1 attempt" : `${count} attempts`}${rest === "" ? "" : `: ${rest}`}`;
  },
  working: "running",
  seen: "Last seen",
  success: "Success rate",
  successOf: (done: number, all: number) => `${done} of its last ${all} finished tasks succeeded`,
  spentToday: "Cost today",

  none: "No agents yet",
  noneBody: "An agent is a program that claims and runs tasks. Register one to get its API key.",
  noneCommand: devartCommand("agent", "register", "worker"),

  register: "Register agent",
  registerHint: "The agent gets its own API key, which you can rotate or revoke at any time.",
  name: "Name",
  nameHint: "Must be unique. Shown in the console and the audit log.",
  nameMissing: "Enter a name.",
  capabilities: "Capabilities",
  capabilitiesHint: "The agent can claim a task if it has all of the task's required capabilities.",
  capabilitiesPlaceholder: "summarize",
  version: "Version",

  keyTitle: (name: string) => `API key for ${name}`,
  keyOnce: "This key is shown only once. Copy it now and store it where the agent runs.",
  key: "Key",
  keyCopy: "Copy key",
  start: "Start the agent",
  startHint: "It starts claiming tasks immediately, including tasks with no required capabilities.",
  prepare: "Set up the agent",
  prepareHint:
    "Run this in your devart clone, then put your code into handle() in my-agent/agent.py. Until you do, it summarizes the payload.text of each task it claims.",
  keyDone: "I have saved the key",
  waitingFor: "Waiting for the agent to connect…",
  hasCome: "The agent is connected",
  oldKeys: (count: number) =>
    count === 1 ? "The older key still works" : `The ${count} older keys still work`,
  oldKeysBody: "Restart the agent with the new key first, then revoke the older keys.",
  revokeOld: (count: number) => (count === 1 ? "Revoke older key" : `Revoke ${count} older keys`),
  oldRevoked: "Older keys revoked",

  keys: "Keys",
  noKeys: "No active keys. Create one so that the agent can connect.",
  newKey: "Create key",
  created: "Created",
  expires: "Expires",
  never: "Never",
  revoke: "Revoke",
  revokeTitle: (key: string, name: string) => `Revoke key ${key} of ${name}?`,
  revokeBody: "Requests with this key are rejected immediately. This cannot be undone.",
  revokeAction: "Revoke key",
  revoked: "Key revoked",

  pause: "Pause agent",
  pauseTitle: (name: string) => `Pause ${name}`,
  pauseBody:
    "The agent cannot claim tasks or spend money until you resume it. It can finish its running tasks.",
  pauseReason: "Reason",
  pausedNow: (name: string) => `${name} paused`,
  resume: "Resume agent",
  resumed: (name: string) => `${name} resumed`,
  activate: "Activate agent",
  activated: (name: string) => `${name} activated`,
  deactivate: "Deactivate agent",
  deactivateTitle: (name: string) => `Deactivate “${name}”?`,
  deactivateBody: "Its running tasks are requeued. Its sandboxes are deleted with their files, and activating it does not bring them back.",
  deactivated: (name: string) => `${name} deactivated. Its tasks were requeued.`,
  isDeactivated: "The agent is deactivated",
  actions: "More",

  pausedCallout: "Paused by a user",
  deactivatedCallout: "Deactivated",
  deactivatedBody: "This agent cannot claim tasks. Its running tasks were requeued.",
  atLimitCallout: "At its task limit",
  atLimitBody: (running: number, limit: number) =>
    `This agent is running ${formatCount(running)} ${running === 1 ? "task" : "tasks"}, and the limit is ${formatCount(limit)} per agent. It gets no new tasks until it is below the limit.`,
  changeLimit: "Change max_tasks_in_hand in Settings",
  askForLimit: "An admin can raise max_tasks_in_hand in Settings.",
  state: "State",
  inHand: "Running tasks",
  registered: "Registered",
  details: "Reported metadata",
  work: "Activity",
  noWork: "No activity in the last 24 hours",
  allTasks: "View all tasks",
  sandboxes: "Sandboxes",
  allSandboxes: "View all sandboxes",
  requestSandbox: "Request sandbox",
  noSandboxes: "No active sandboxes.",
  budget: "Budget",
};
