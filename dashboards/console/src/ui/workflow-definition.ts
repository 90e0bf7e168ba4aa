import type { Schemas } from "@/api/types";

/** The `assign` of a task template. */
export interface Assign {
  repository?: string;
  repositories?: { match: string[]; except?: string[]; topic?: string };
  prompt?: string | null;
  script?: string | null;
  only_if?: string | null;
  files?: { name: string }[] | null;
  base?: string;
  goal?: string;
  dry_run?: boolean;
  environment?: unknown;
  budget_usd?: number;
}

/** The parts of a stored definition that pages read. */
interface Definition {
  budget_usd?: number;
  templates?: { key: string; assign?: Assign | null }[];
}

type Workflow = Pick<Schemas["Workflow"], "definition">;

const definitionOf = (workflow: Workflow | null) => (workflow?.definition ?? {}) as Definition;

/** The `assign` of each template that has one, by the template's key. */
export function assignsOf(workflow: Workflow | null): ReadonlyMap<string, Assign> {
  const { templates = [] } = definitionOf(workflow);
  return new Map(templates.flatMap(({ key, assign }) => (assign ? [[key, assign]] : [])));
}

/** The budget of a run that is started without one. */
export function budgetOf(workflow: Workflow | null): number | undefined {
  return definitionOf(workflow).budget_usd;
}
