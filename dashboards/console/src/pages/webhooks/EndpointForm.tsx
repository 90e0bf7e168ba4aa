import { useState } from "react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/webhooks";
import { Field, FormDialog, Input, Select, useForm } from "@/ui";
import { type Endpoint, touches } from "./endpoint";
import { SecretDialog } from "./SecretDialog";

const formats = (["json", "slack"] as const).map((value) => ({ value, label: texts.formats[value] }));

/** A repeated request returns no secret. The user never saw the first one, so it is replaced. */
async function create(body: Schemas["NewWebhookEndpoint"], key: string) {
  const created = await api.post("/api/webhook-endpoints", { body, key });
  if (created.secret || created.format !== "json") return created;
  return api.post("/api/webhook-endpoints/{id}/rotate", { path: { id: created.id } });
}

/** Edits an endpoint, or adds one and then shows its secret. */
export function EndpointForm({ endpoint, onClose }: { endpoint?: Endpoint; onClose: () => void }) {
  const [secret, setSecret] = useState<string | null>(null);
  const [initial] = useState({
    url: endpoint?.url ?? "",
    events: endpoint?.events.join(", ") ?? "",
    format: endpoint?.format ?? "json",
  });
  const form = useForm({
    initial,
    submit: (values, key) => {
      const url = values.url.trim();
      const events = values.events === initial.events ? undefined : values.events.split(/[\s,]+/).filter(Boolean);
      if (!endpoint) return create({ url, events, format: values.format }, key);
      // An unchanged Slack URL is only its masked form.
      const body = { url: url === initial.url ? undefined : url, events };
      return api.put("/api/webhook-endpoints/{id}", { path: { id: endpoint.id }, body, key });
    },
    touches,
    onDone: (saved) => (saved.secret && saved.format === "json" ? setSecret(saved.secret) : onClose()),
  });
  if (secret) return <SecretDialog secret={secret} onClose={onClose} />;
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={endpoint ? texts.edit : texts.add}
      action={endpoint ? texts.save : texts.add}
    >
      <Field form={form} name="url" label={texts.url}>
        {(bind) => <Input {...bind} autoFocus maxLength={2000} />}
      </Field>
      {!endpoint && (
        <Field form={form} name="format" label={texts.format}>
          {(bind) => <Select {...bind} options={formats} />}
        </Field>
      )}
      <Field form={form} name="events" label={texts.events} hint={texts.eventsHint}>
        {(bind) => <Input {...bind} placeholder={endpoint ? undefined : texts.allEvents[form.values.format]} />}
      </Field>
    </FormDialog>
  );
}
