import { GitFork } from "lucide-react";
import { useState } from "react";
import { api, useMe } from "@/api";
import { useOpen } from "@/routing/open";
import { texts } from "@/texts/calls";
import { Button, type ButtonProps } from "./button";
import { FormDialog } from "./form-dialog";
import { Field } from "./field";
import { useForm } from "./form";
import { Input } from "./input";
import type { ModelCall } from "./model-call";

/** Forks a task at a model call. Absent if the call has no number or the user may not fork. */
export function ForkButton({ call, ...button }: ButtonProps & { call: Pick<ModelCall, "task_id" | "number"> }) {
  const [isOpen, setOpen] = useState(false);
  const me = useMe();
  if (!me?.reads_prompts || !call.task_id || !call.number) return null;
  return (
    <>
      <Button {...button} size="sm" icon={GitFork} needs="supervisor" onClick={() => setOpen(true)}>
        {texts.fork}
      </Button>
      {isOpen && <ForkForm taskId={call.task_id} number={call.number} onClose={() => setOpen(false)} />}
    </>
  );
}

function ForkForm({ taskId, number, onClose }: { taskId: string; number: number; onClose: () => void }) {
  const { openPage } = useOpen();
  const form = useForm({
    initial: { capability: "" },
    submit: (values, key) => {
      const capability = values.capability.trim();
      const body = { from_call: number, capabilities: capability ? [capability] : undefined };
      return api.post("/api/tasks/{id}/fork", { path: { id: taskId }, body, key });
    },
    touches: ["tasks", "overview"],
    done: texts.forked,
    onDone: (fork) => {
      onClose();
      openPage("task", fork.id);
    },
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.forkTitle(number)}
      description={texts.forkBody(number)}
      action={texts.forkAction}
    >
      <Field form={form} name="capability" label={texts.capability} hint={texts.capabilityHint} optional>
        {(bind) => <Input {...bind} />}
      </Field>
    </FormDialog>
  );
}
