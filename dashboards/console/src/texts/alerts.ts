import { formatExactTime, formatMoney } from "@/lib/format";
import { writeJson } from "@/lib/json";
import { unitWords } from "@/lib/units";
import type { State } from "./states";

/** What people are told, in the words that Telegram has for it, too. */
export interface Told {
  state: State;
  title: string;
  more?: string;
  /** What it is about. */
  about?: { kind: string; id: string };
}

type Payload = Record<string, unknown>;

const scopes: Record<string, string> = {
  agent: "agent",
  service: "service",
  task: "task",
  run: "workflow run",
  user: "user",
  customer: "customer",
};

/** `name`: of its subject, for a payload that has only the id. */
export function wordsOf(kind: string, given: unknown, name?: string): Told {
  const payload = (typeof given === "object" && given !== null ? given : {}) as Payload;
  return (
    words[kind]?.({ name, ...payload }) ?? { state: "person", title: sentence(kind), more: writeJson(payload) }
  );
}

const words: Record<string, (it: Payload) => Told> = {
  budget_threshold: (it) => ({
    state: it.threshold_percent === 100 ? "failed" : "person",
    title: `${subject(it)} has spent ${text(it.threshold_percent)}% of its budget`,
    more: `${money(it.spent_usd)} of ${money(it.budget_usd)}`,
    ...about(text(it.scope), it.scope_id),
  }),
  service_suspended: (it) => ({
    state: "failed",
    title: `${subject(it)} is suspended: its budget is used up`,
    more:
      whoSpent(it) +
      (it.substitute ? `${text(it.substitute)} is used as the fallback` : "Its tasks are waiting"),
    ...about("service", it.service_id),
  }),
  service_deferred: (it) => ({
    state: "waiting",
    title: `${text(it.service)} is deferred for a long time`,
    more: [`until ${moment(it.until)}`, text(it.reason)].filter(Boolean).join(": "),
    ...about("service", it.service_id),
  }),
  stopped: (it) => stop(it, "stopped", "paused"),
  resumed: (it) => ({ ...stop(it, "resumed", "resumed"), state: "done" }),
  approvals_waiting: (it) => ({
    state: "person",
    title: it.waiting === 1 ? "1 approval is pending" : `${text(it.waiting)} approvals are pending`,
    more: [`since ${moment(it.oldest_at)}`, text(it.title)].filter(Boolean).join(": "),
  }),
  approval_requested: (it) => ({
    state: "person",
    title: "Approval requested",
    more: text(it.subject),
  }),
  tasks_starve: (it) => ({
    state: "person",
    title: "No online agent has the capabilities that queued tasks require",
    more: list(it.capabilities),
  }),
  run_failed: (it) => ({
    state: "failed",
    title: `A run of ${text(it.workflow) || "a workflow"} failed`,
    more: text(it.reason),
    ...about("run", it.run_id),
  }),
  possible_repeat: (it) => ({
    state: "person",
    title: `A task may have repeated a call of ${text(it.tool)}`,
    more: text(it.message),
    ...about("task", it.task_id),
  }),
  possible_other_work: (it) => ({
    state: "person",
    title: "A task may have got the result of another item",
    more: text(it.message),
    ...about("task", it.task_id),
  }),
  schedule_failed: (it) => ({
    state: "failed",
    title: `The schedule ${text(it.schedule)} could not start a run`,
    more: text(it.reason),
  }),
  schedule_skipped: (it) => ({
    state: "failed",
    title: `The schedule ${text(it.schedule)} skipped a run`,
    more: text(it.reason),
  }),
  schedule_paused: (it) => ({
    state: "person",
    title: `The schedule ${text(it.schedule)} was paused automatically`,
    more: text(it.reason),
  }),
  webhook_disabled: (it) => ({
    state: "failed",
    title: `The webhook endpoint at ${text(it.origin)} was disabled`,
    more: text(it.reason),
    ...about("webhook", it.endpoint_id),
  }),
  sandbox_suspended: (it) => ({
    state: "person",
    title: `A sandbox of ${text(it.agent) || "an agent"} is suspended`,
    more: text(it.reason),
    ...about("sandbox", it.sandbox_id),
  }),
  sandbox_lost: (it) => ({
    state: "failed",
    title: `A sandbox of ${text(it.agent) || "an agent"} was lost`,
    more: text(it.reason),
    ...about("sandbox", it.sandbox_id),
  }),
  sandbox_runner_silent: (it) => ({
    state: "failed",
    title: "The sandbox runner is offline",
    more: `The runner ${text(it.runner)} has not reported since ${moment(it.since)}`,
  }),
  provider_failing: (it) => ({
    state: "failed",
    title: `The provider ${text(it.provider)} is failing`,
    more: [text(it.service), text(it.error)].filter(Boolean).join(": "),
    ...about("call", it.call_id),
  }),
  connection_failing: (it) => ({
    state: "failed",
    title: `Customers cannot connect their ${text(it.server)} accounts`,
    more: text(it.message),
  }),
  usage_unpriced: (it) => ({
    state: "person",
    title: `${text(it.service)} has no price for ${unitWords(text(it.unit))}`,
    more: "This usage is not charged until you set a price",
    ...about("service", it.service_id),
  }),
  costly_tasks: (it) => ({
    state: "person",
    title: `${text(it.title) || "A task"} has cost ${money(it.cost_usd)}`,
    more: `${text(it.task_kind)} usually costs ${money(it.usual_usd)}`,
    ...about("task", it.task_id),
  }),
};

function stop(it: Payload, everything: string, one: string): Told {
  const scope = text(it.scope);
  if (scope === "all") {
    return { state: "failed", title: `Everything is ${everything}`, more: text(it.reason) };
  }
  const name = text(it.name) || text(it.scope_id).slice(-8);
  return {
    state: "person",
    title: `The ${scopes[scope] ?? scope} ${name} is ${one}`,
    more: text(it.reason),
    ...about(scope, it.scope_id),
  };
}

/** A sentence to begin with, where an agent's cost has suspended a service. */
function whoSpent(it: Payload): string {
  const figures = `${money(it.spent_usd)} of ${money(it.budget_usd)}`;
  return it.agent ? `${figures}, last charged by ${text(it.agent)}. ` : "";
}

function subject(it: Payload): string {
  const scope = text(it.scope);
  if (scope === "total") return "This installation";
  return text(it.service) || `The ${scopes[scope] ?? "budget"} ${text(it.name) || text(it.scope_id).slice(-8)}`;
}

function about(kind: string, id: unknown): Pick<Told, "about"> {
  // Budgets call people users.
  return typeof id === "string" && kind !== "total" && kind !== "customer" ? { about: { kind: kind === "user" ? "person" : kind, id } } : {};
}

function text(value: unknown): string {
  return typeof value === "string" || typeof value === "number" ? String(value) : "";
}

function list(value: unknown): string {
  return Array.isArray(value) ? value.map(text).join(", ") : "";
}

function money(value: unknown): string {
  return formatMoney(typeof value === "number" ? value : null);
}

function moment(value: unknown): string {
  return typeof value === "string" ? formatExactTime(value) : "–";
}

function sentence(kind: string): string {
  const spaced = kind.replaceAll("_", " ");
  return spaced.charAt(0).toUpperCase() + spaced.slice(1);
}
