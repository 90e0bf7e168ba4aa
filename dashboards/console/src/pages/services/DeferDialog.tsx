import { api } from "@/api";
import { texts } from "@/texts/services";
import { Field, FormDialog, Input, Select, useForm } from "@/ui";
import type { ServiceStatus } from "./types";

export function DeferDialog({ service, onClose }: { service: ServiceStatus; onClose: () => void }) {
  const form = useForm({
    initial: { seconds: "900", reason: "" },
    submit: ({ seconds, reason }, key) =>
      api.post("/api/services/{id}/defer", {
        path: { id: service.id },
        body: { seconds: Number(seconds), reason: reason.trim() || null },
        key,
      }),
    touches: ["services", "overview"],
    done: texts.deferred,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.deferTitle(service.name)}
      description={texts.deferBody}
      action={texts.defer}
    >
      <Field form={form} name="seconds" label={texts.deferFor}>
        {(bind) => <Select {...bind} options={texts.delays} />}
      </Field>
      <Field form={form} name="reason" label={texts.reason} optional>
        {(bind) => <Input {...bind} maxLength={1000} />}
      </Field>
    </FormDialog>
  );
}
