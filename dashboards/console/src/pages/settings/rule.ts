import type { Schemas } from "@/api";
import { repositoryName } from "@/lib/format";
import { texts } from "@/texts/settings";

export type Rule = Schemas["GithubRule"];

/** A rule while it is written. */
export interface RuleValues {
  repository: string;
  event: string;
  becomes: "workflow" | "task";
  workflow: string | null;
  required_capabilities: string[];
  priority: Schemas["TaskPriority"];
  isTrusted: boolean;
  label: string;
  budget_usd: number | null;
  needs_approval: boolean;
  checkout: boolean;
  submodules: string[];
  ready: boolean;
  assignable: boolean;
  mergeable: boolean;
  allows_workflows: boolean;
  base: string;
  branch_prefix: string;
}

export function valuesOf(rule: Rule | null): RuleValues {
  return {
    repository: rule?.repository ?? "",
    event: rule?.event ?? "pull_request",
    becomes: rule?.workflow === null ? "task" : "workflow",
    workflow: rule?.workflow ?? null,
    required_capabilities: rule?.required_capabilities ?? ["code-review"],
    priority: rule?.priority ?? "CRITICAL",
    isTrusted: rule?.trust === "internal",
    label: rule?.label ?? "devart",
    budget_usd: rule?.budget_usd ?? null,
    needs_approval: rule?.needs_approval ?? true,
    checkout: rule?.checkout ?? false,
    submodules: rule?.submodules ?? [],
    ready: rule?.ready ?? false,
    assignable: rule?.assignable ?? false,
    mergeable: rule?.mergeable ?? false,
    allows_workflows: rule?.allows_workflows ?? false,
    base: rule?.base ?? "",
    branch_prefix: rule?.branch_prefix ?? "",
  };
}

/** Whether the rule turns issues into pull requests. */
export function isWork({ event }: { event: string }): boolean {
  return event.trim() === "work";
}

/** The fields that change with the event. Work is always an untrusted task, and has its own defaults. */
export function withEvent(values: RuleValues, event: string): Partial<RuleValues> {
  if (isWork({ event }) === isWork(values)) return { event };
  if (isWork({ event })) return { event, becomes: "task", required_capabilities: [], priority: "MEDIUM", isTrusted: false };
  const { becomes, required_capabilities, priority } = valuesOf(null);
  return { event, becomes, required_capabilities, priority };
}

/** What is missing, by field. */
export function gapsOf(values: RuleValues) {
  const { repository, event, becomes, workflow, required_capabilities: them } = values;
  const needsWorkflow = becomes === "workflow" && workflow === null;
  const needsCapability = becomes === "task" && them.length === 0;
  return {
    repository: repository.trim() === "" ? texts.rules.repositoryMissing : undefined,
    event: event.trim() === "" ? texts.rules.eventMissing : undefined,
    label: isWork(values) && values.label.trim() === "" ? texts.rules.labelMissing : undefined,
    workflow: needsWorkflow ? texts.rules.workflowMissing : undefined,
    required_capabilities: needsCapability ? texts.rules.capabilityMissing : undefined,
  };
}

/** As the API takes it: a workflow or a task, never both. */
export function bodyOf(values: RuleValues): Schemas["NewGithubRule"] {
  const { event, becomes, workflow, required_capabilities, priority, isTrusted, label, budget_usd, needs_approval, checkout } = values;
  return {
    repository: repositoryName(values.repository),
    event: event.trim(),
    ...(becomes === "workflow" ? { workflow } : { required_capabilities }),
    priority,
    trust: isTrusted ? "internal" : "external",
    ...(isWork(values) && {
      label: label.trim(),
      budget_usd,
      needs_approval,
      submodules: values.submodules,
      ready: values.ready,
      assignable: values.assignable,
      mergeable: values.mergeable,
      allows_workflows: values.allows_workflows,
      base: values.base.trim() || null,
      branch_prefix: values.branch_prefix.trim() || null,
    }),
    ...(event.trim() === "pull_request" && checkout && { checkout }),
  };
}

/** The most exact first, as they count. */
export function inOrder(rules: readonly Rule[]): Rule[] {
  const stars = ({ repository }: Rule) => (repository === "*" ? 2 : repository.endsWith("/*") ? 1 : 0);
  return [...rules].sort(
    (one, other) =>
      stars(one) - stars(other) ||
      one.repository.localeCompare(other.repository) ||
      one.event.localeCompare(other.event),
  );
}
