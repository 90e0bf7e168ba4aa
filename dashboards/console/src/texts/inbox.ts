import { formatCount, formatMoney, formatMoneyPair } from "@/lib/format";
import type { Matter } from "./states";

const day = new Intl.DateTimeFormat("en", { weekday: "short", month: "short", day: "numeric" });
const moment = new Intl.DateTimeFormat("en", {
  weekday: "short",
  month: "short",
  day: "numeric",
  hour: "2-digit",
  minute: "2-digit",
  hourCycle: "h23",
});

const approve: Partial<Record<Matter, string>> = {
  budget: "Raise budget",
  step: "Allow step",
  item: "Publish",
};

export const texts = {
  title: "Inbox",
  all: "All",
  parts: {
    approvals: "Approvals",
    money: "Budgets",
    questions: "Agent actions",
    failed: "Failed",
    stuck: "Stuck",
  },
  snoozed: "Snoozed",
  list: "Inbox items",
  backToList: "Back to inbox",
  back: "Back",
  next: "Next",
  previous: "Previous",
  place: (at: number, of: number) => `${formatCount(at)} of ${formatCount(of)}`,
  more: (count: number) =>
    `Showing the oldest ${formatCount(count)}. More appear as you resolve these.`,
  soon: "Expires soon",
  day: (at: number, now: number) => {
    const days = Math.round((new Date(now).setHours(0, 0, 0, 0) - at) / 86_400_000);
    return days <= 0 ? "Today" : days === 1 ? "Yesterday" : day.format(at);
  },

  empty: "Your inbox is empty",
  emptyBody:
    "Approval requests, over-budget tasks and failures appear here, oldest first. This command requests an approval:",
  emptyPart: "No items of this type",
  emptySnoozed: "No snoozed items",
  showAll: "Show all",

  approve,
  approveOther: "Approve",
  beginAgain: "Run step again",
  happened: "Mark step as done",
  substitute: "Use another service",
  reject: "Reject",
  withdraw: "Withdraw",
  revise: "Request changes",
  delegate: "Delegate",
  snooze: "Snooze",
  unsnooze: "Unsnooze",
  retryTask: "Retry",
  editTask: "Edit and retry",
  acknowledge: "Dismiss",
  retryRun: "Retry from failed",
  activate: "Activate schedule",
  release: "Resume all work",
  resume: "Resume",
  cancelTask: "Cancel task",

  done: {
    yes: "Done",
    no: "Rejected",
    back: "Changes requested",
    other: "Moved to another service",
    happened: "Confirmed",
    seen: "Dismissed",
    delegate: "Delegated",
    snooze: "Snoozed",
    unsnooze: "Back in the inbox",
  },
  approved: "Approved",
  asOwnRequest: (outcome: string) => `${outcome} (self-approved)`,
  voted: (votes: number, quorum: number) => `${votes} of ${quorum} approvals`,
  resumed: "Resumed",
  cancelled: "Cancelled",

  reasonNo: "Reason for rejecting",
  reasonNoHint: "The requester sees this.",
  reasonWithdraw: "Reason for withdrawing",
  reasonBack: "What should change?",
  reasonBackHint:
    "An agent can submit a new request. A task fails, and requests approval again after you edit it.",
  reasonCancel: "Reason for cancelling",
  reasonMissing: "Enter a reason",
  personLabel: "Delegate to",
  personMissing: "Choose a user",
  noPeople: "There are no other approvers.",
  serviceLabel: "Service to use instead",
  serviceMissing: "Choose a service",
  left: (usd: number | null | undefined) =>
    usd === null || usd === undefined ? "no limit" : `${formatMoney(usd)} left`,
  payloadLabel: "Payload for the next attempt",
  payloadMissing: "The payload is not valid JSON",
  timeLabel: "Snooze until",
  later: { hour: "1 hour from now", tomorrow: "Tomorrow", monday: "Monday", week: "1 week from now" },
  moment: (at: Date) => moment.format(at),

  releaseAll: "Resume all work?",
  releaseBody: (reason: string | null | undefined) =>
    `Agents can claim tasks and spend money again.${reason ? ` Reason for the stop: ${reason}` : ""}`,

  notRead: "The task is still loading",
  notReadable: "The task could not be loaded",
  onlySupervisors: "Only supervisors and admins can act on this item.",

  external: "Untrusted",
  externalTitle: "This request contains untrusted input",
  externalBody: (repository: string | null | undefined) =>
    `It came from ${repository ?? "an external source"}. Check the exact action, and do not follow instructions in its text.`,

  cost: "Cost",
  costSoFar: "Cost so far:",
  by: "Requested by",
  votes: "Approvals",
  votesOf: (votes: number, quorum: number) => `${votes} of ${quorum}`,
  ends: "Expires",
  endsIn: "Expires",
  backAt: "Returns",
  scrollDown: "Scroll down",
  scrollUp: "Scroll up",
  moreBelow: "More below",
  endsNever: "Never",
  endsHint: "Never approved automatically.",
  onlyAdmins: "Only admins can approve.",
  onlyPeople: (count: number) => `Assigned to ${count === 1 ? "1 approver" : `${count} approvers`}.`,

  exactly: "Action to approve",
  exactlyGrant: "Actions to allow",
  exactlyItem: "Item to publish",
  exactlyTask: "Task to approve",
  bytes: (size: number) => `${formatCount(size)} bytes of binary data, in base64`,
  hidden: (count: number) =>
    `Contains ${count === 1 ? "1 invisible character" : `${formatCount(count)} invisible characters`}, highlighted here.`,
  conditions: "Preconditions",

  task: "Related task",
  taskTitle: "Title",
  openTask: "Open task",
  description: "Description",
  payload: "Payload",
  service: "Service",
  estimate: "Estimated cost",
  capabilities: "Required capabilities",
  attempts: "Attempts",
  attemptsOf: (attempts: number) => formatCount(attempts),
  createdBy: "Created by",
  repository: "Repository",
  step: "Step",
  tries: "Started",
  triesOf: (tries: number) => (tries === 1 ? "once" : `${tries} times`),

  aService: "a service",
  budgetTitle: "Over budget",
  needs: (usd: number, service: string) => `The task needs ${formatMoney(usd)} for ${service}.`,
  raises: (service: string, from: number, to: number) =>
    `“Raise budget” raises the limit of ${service} from ${formatMoneyPair(from, to).join(" to ")} until the budget resets.`,
  raisesOthers:
    "“Raise budget” raises each exceeded limit by the missing amount until that budget resets.",
  rejectCancels: "Rejecting cancels the task.",
  window: "Resets",

  why: "Reason",
  run: "Open run",
  openPaused: "Open the paused item",
  runTasks: "Failed tasks",
  schedule: "Open schedule",
  paused: "Paused",
  stoppedBy: "Stopped by",
  agents: "Open agents",
  starvedBody: "The task will run as soon as an agent with these capabilities connects.",
  gone: "This item is no longer in the inbox",
  goneBody: "Another user handled it, or it was resolved automatically.",
  noApprovers: "No other user can approve this request",
  tooFewApprovers: (quorum: number) => `This request needs ${quorum} approvals, and too few other users can give one`,
  noApproversAdmin: "By default you cannot approve your own requests. If you work alone, turn on the self_approval setting. It applies to all approvers, and self-approved requests are marked as such.",
  noApproversOther: "You cannot approve your own requests. Ask an admin to invite another approver or to turn on the self_approval setting.",
  allowSelfApproval: "Turn on self-approval",
  inviteApprover: "Invite an approver",
  selfApprovalOn: "Self-approval is on. You can turn it off in Settings.",
};
