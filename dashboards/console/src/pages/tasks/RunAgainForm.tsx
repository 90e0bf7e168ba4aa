import { api, changesOf } from "@/api";
import { texts as issues } from "@/texts/issues";
import { texts } from "@/texts/tasks";
import { Callout, Field, FormDialog, JsonInput, useForm } from "@/ui";
import { RepeatWarning } from "./RepeatWarning";
import type { Task } from "./task";
import { isIssueTurn, useIssue } from "./use-issue";
import { useTaskActions } from "./use-task-actions";

interface RunAgainFormProps {
  task: Task;
  onClose: () => void;
}

/** The same task again, with another payload if need be. */
export function RunAgainForm({ task, onClose }: RunAgainFormProps) {
  const { announce } = useTaskActions();
  const { issue } = useIssue(task);
  const form = useForm({
    initial: { payload: task.payload },
    submit: (values, key) => {
      const body = changesOf({ payload: task.payload }, values);
      return api.post("/api/tasks/{id}/replay", { path: { id: task.id }, body, key });
    },
    touches: ["tasks", "overview"],
    onDone: (next) => {
      announce(next, texts.runningAgain);
      onClose();
    },
  });
  return (
    <FormDialog
      open
      wide
      onOpenChange={onClose}
      form={form}
      title={texts.runAgainTitle}
      description={texts.runAgainBody}
      action={texts.runAgain}
    >
      {isIssueTurn(task) && (
        <Callout tone="person" title={issues.cannotPublish}>
          {issues.cannotPublishBody(!!issue?.assignment_id)}
        </Callout>
      )}
      <RepeatWarning taskId={task.id} />
      <Field form={form} name="payload" label={texts.fields.payload}>
        {(bind) => <JsonInput rows={8} {...bind} />}
      </Field>
    </FormDialog>
  );
}
