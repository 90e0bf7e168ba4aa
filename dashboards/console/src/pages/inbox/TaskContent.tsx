import type { ReactNode } from "react";
import { apiQuery, isSameJson, type Schemas, useQuery, writeJson } from "@/api";
import { Account, EntityLink, EntityName, Section } from "@/app";
import { texts as assignments } from "@/texts/assignments";
import { texts } from "@/texts/inbox";
import { Badge, Json, KeyValues, Money } from "@/ui";
import { CustomerLink } from "@/ui/customer-link";
import { ExactText } from "@/ui/exact-text";
import { isAssignment } from "@/ui/is-assignment";

interface TaskContentProps {
  task: Schemas["Task"];
  title: string;
  /** What stands above it already. */
  known: string;
  /** Whether this is what people decide about, and not only where it comes from. */
  isExact?: boolean;
}

/** All that a task says and would do. */
export function TaskContent({ task, title, known, isExact = false }: TaskContentProps) {
  const hasPayload = task.payload !== null && !isSameJson(task.payload, {});
  const isAssigned = isAssignment(task);
  return (
    <Section
      title={title}
      actions={
        <EntityLink kind={isAssigned ? "assignment" : "task"} id={task.id} className="text-xs text-accent-ink hover:underline">
          {isAssigned ? assignments.open : texts.openTask}
        </EntityLink>
      }
    >
      <KeyValues
        items={[
          task.title !== known && [texts.taskTitle, task.title],
          task.customer && [texts.customer, <CustomerLink customer={task.customer} />],
          !!task.service_id && [texts.service, <EntityName kind="service" id={task.service_id} />],
          task.estimated_cost_usd != null && [
            texts.estimate,
            <Money usd={task.estimated_cost_usd} />,
          ],
          task.required_capabilities.length > 0 && !isAssigned && [
            texts.capabilities,
            <span className="flex flex-wrap gap-1">
              {task.required_capabilities.map((name) => (
                <Badge key={name}>{name}</Badge>
              ))}
            </span>,
          ],
          !!task.created_by && task.created_by !== task.workflow_run_id && [texts.createdBy, <Account id={task.created_by} />],
          !!task.repository && [texts.repository, task.repository],
          task.attempt > 0 && [texts.attempts, texts.attemptsOf(task.attempt)],
        ]}
      />
      {task.description && (
        <Part title={texts.description}>
          <ExactText action={task.description} />
        </Part>
      )}
      {hasPayload && (
        <Part title={texts.payload}>
          {isExact ? (
            <ExactText action={writeJson(task.payload, 2)} />
          ) : (
            <Json value={task.payload} open={1} />
          )}
        </Part>
      )}
    </Section>
  );
}

function Part({ title, children }: { title: string; children: ReactNode }) {
  return (
    <div className="flex flex-col gap-1">
      <h3 className="text-xs text-muted">{title}</h3>
      {children}
    </div>
  );
}

export function useServices() {
  return useQuery(apiQuery("/api/services/status", { query: { limit: Infinity } })).data?.items;
}
