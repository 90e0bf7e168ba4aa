import type { RowOf } from "@/live";

export type Change = RowOf<"/api/audit">;

/** The kind of entity that shows a row of each table. */
export const kinds: Record<string, string> = {
  agents: "agent",
  models: "service",
  schedules: "schedule",
  service_registry: "service",
  tasks: "task",
  workflows: "workflow",
  user_roles: "person",
};
