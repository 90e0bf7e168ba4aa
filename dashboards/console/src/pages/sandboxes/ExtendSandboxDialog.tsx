import { api } from "@/api";
import { texts } from "@/texts/sandboxes";
import { Field, FormDialog, Select, useForm } from "@/ui";

export function ExtendSandboxDialog({ id, onClose }: { id: string; onClose: () => void }) {
  const form = useForm({
    initial: { seconds: "3600" },
    submit: ({ seconds }, key) =>
      api.post("/api/sandboxes/{id}/extend", {
        path: { id },
        body: { seconds: Number(seconds) },
        key,
      }),
    touches: ["sandboxes"],
    done: texts.extended,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.extend}
      description={texts.extendBody}
      action={texts.extend}
    >
      <Field form={form} name="seconds" label={texts.extendBy}>
        {(bind) => <Select {...bind} options={texts.lengths} />}
      </Field>
    </FormDialog>
  );
}
