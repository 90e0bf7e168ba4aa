import { useState } from "react";
import { api } from "@/api";
import { texts } from "@/texts/tasks";
import { FormDialog, useForm } from "@/ui";
import { isAssignment } from "@/ui/is-assignment";
import { changesOf, gapsOf, valuesOf } from "./fields";
import type { Task } from "./task";
import { TaskFields, TextFields } from "./TaskFields";

interface EditTaskFormProps {
  task: Task;
  onClose: () => void;
}

/** Changes a task that nobody works on. */
export function EditTaskForm({ task, onClose }: EditTaskFormProps) {
  const [before] = useState(() => valuesOf(task));
  const form = useForm({
    initial: before,
    check: gapsOf,
    submit: (values, key) =>
      api.put("/api/tasks/{id}", { path: { id: task.id }, body: changesOf(before, values), key }),
    touches: ["tasks"],
    done: texts.saved,
    onDone: onClose,
  });
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={texts.editTitle} action={texts.save}>
      {isAssignment(task) ? <TextFields form={form} /> : <TaskFields form={form} isWhole />}
    </FormDialog>
  );
}
