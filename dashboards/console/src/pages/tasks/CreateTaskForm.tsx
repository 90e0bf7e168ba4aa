import { useState } from "react";
import { api } from "@/api";
import { texts } from "@/texts/tasks";
import { Checkbox, FormDialog, useForm } from "@/ui";
import { emptyTask, gapsOf, newTask } from "./fields";
import { TaskFields } from "./TaskFields";
import { useTaskActions } from "./use-task-actions";

/** A new task. */
export function CreateTaskForm({ onClose }: { onClose: () => void }) {
  const [needsApproval, setNeedsApproval] = useState(false);
  const { announce } = useTaskActions();
  const form = useForm({
    initial: emptyTask,
    check: (values) => ({
      ...gapsOf(values),
      concurrency_key: values.concurrency_limit === null || values.concurrency_key.trim() ? undefined : texts.missingKey,
    }),
    submit: (values, key) =>
      api.post("/api/tasks", { body: { ...newTask(values), needs_approval: needsApproval }, key }),
    touches: ["tasks", "overview"],
    onDone: (task) => {
      announce(task, texts.created_);
      onClose();
    },
  });
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={texts.createTitle} action={texts.create}>
      <TaskFields form={form} isNew>
        <Checkbox
          label={texts.fields.approval}
          value={needsApproval}
          onChange={setNeedsApproval}
        />
      </TaskFields>
    </FormDialog>
  );
}
