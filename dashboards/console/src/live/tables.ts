import type { Resource } from "@/api/queries";

/** What the publication `supabase_realtime` has: sql/idempotent/views/realtime.sql. */
export const liveTables = [
  "tasks",
  "agents",
  "service_registry",
  "budgets",
  "approvals",
  "stops",
  "user_roles",
  "workflow_runs",
  "agent_sandboxes",
  "system_settings",
] as const;

export type LiveTable = (typeof liveTables)[number];

interface Shown {
  /** Whose rows are the table's own. */
  rows: Resource;
  /** What else changes with them. */
  derived: readonly Resource[];
}

export const shownBy: Record<LiveTable, Shown> = {
  tasks: { rows: "tasks", derived: ["inbox", "overview", "workflow-runs", "agents", "assignments"] },
  agents: { rows: "agents", derived: ["overview"] },
  service_registry: { rows: "services", derived: ["overview", "models"] },
  budgets: { rows: "budgets", derived: ["overview"] },
  approvals: { rows: "approvals", derived: ["inbox", "overview", "assignments"] },
  stops: { rows: "stop", derived: ["overview", "inbox"] },
  user_roles: { rows: "users", derived: ["me"] },
  workflow_runs: { rows: "workflow-runs", derived: ["inbox", "overview"] },
  agent_sandboxes: { rows: "sandboxes", derived: [] },
  system_settings: { rows: "settings", derived: [] },
};

/** The table whose changes a resource's lists follow. */
export function tableOf(resource: Resource): LiveTable | null {
  return liveTables.find((table) => shownBy[table].rows === resource) ?? null;
}

/**
 * What is followed while a resource is shown. The overview is in the frame of every page, so it does not
 * bring all changes of all tasks with it; its own page follows them.
 */
const followedFor: Record<Resource, readonly LiveTable[]> = {
  tasks: ["tasks"],
  assignments: ["tasks", "approvals"],
  inbox: ["approvals", "stops", "tasks", "agents"],
  overview: ["approvals", "stops", "service_registry"],
  "workflow-runs": ["workflow_runs", "tasks"],
  agents: ["agents"],
  services: ["service_registry"],
  models: ["service_registry"],
  budgets: ["budgets"],
  approvals: ["approvals"],
  stop: ["stops"],
  sandboxes: ["agent_sandboxes"],
  settings: ["system_settings"],
  users: ["user_roles"],
  me: ["user_roles"],
};

export function tablesFor(resource: Resource): readonly LiveTable[] {
  return followedFor[resource] ?? [];
}

/** How often the page of a thing whose table is not published asks whether it has changed or is gone. */
export const UNPUBLISHED_MS = 10_000;
