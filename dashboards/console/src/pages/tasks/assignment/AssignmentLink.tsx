import { EntityLink } from "@/app";
import { texts } from "@/texts/assignments";
import { Callout } from "@/ui";
import { isAssignment } from "@/ui/is-assignment";
import type { Task } from "../task";
import { useIssue } from "../use-issue";

/** Leads from an assignment's task, or from one of its turns, to the assignment's page. */
export function AssignmentLink({ task }: { task: Task }) {
  const { issue } = useIssue(task);
  const id = isAssignment(task) ? task.id : issue?.assignment_id && (task.parent_task_id ?? issue.assignment_id);
  if (!id) return null;
  const link = (
    <EntityLink kind="assignment" id={id} asPage className="shrink-0 text-accent-ink underline">
      {texts.open}
    </EntityLink>
  );
  return <Callout tone="info" title={id === task.id ? texts.isAssignment : texts.isTurn} action={link} />;
}
