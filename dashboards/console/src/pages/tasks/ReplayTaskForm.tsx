import { api, changesOf } from "@/api";
import { texts } from "@/texts/tasks";
import { Field, FormDialog, JsonInput, useForm } from "@/ui";
import type { Task } from "./task";
import { useTaskActions } from "./use-task-actions";

interface ReplayTaskFormProps {
  task: Task;
  onClose: () => void;
}

/** The same task again, with another payload if need be. */
export function ReplayTaskForm({ task, onClose }: ReplayTaskFormProps) {
  const { announce } = useTaskActions();
  const form = useForm({
    initial: { payload: task.payload },
    submit: (values, key) => {
      const body = changesOf({ payload: task.payload }, values);
      return api.post("/api/tasks/{id}/replay", { path: { id: task.id }, body, key });
    },
    touches: ["tasks", "overview"],
    onDone: (next) => {
      announce(next, texts.replayed);
      onClose();
    },
  });
  return (
    <FormDialog
      open
      wide
      onOpenChange={onClose}
      form={form}
      title={texts.replayTitle}
      description={texts.replayBody}
      action={texts.replay}
    >
      <Field form={form} name="payload" label={texts.fields.payload}>
        {(bind) => <JsonInput rows={12} {...bind} />}
      </Field>
    </FormDialog>
  );
}
