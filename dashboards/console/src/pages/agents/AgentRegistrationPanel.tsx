import { useState } from "react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { texts } from "@/texts/agents";
import { Combobox, Field, FormDialog, Input, useForm } from "@/ui";
import { AgentKeyDialog } from "./AgentKeyDialog";

/** Registers an agent, then shows its key, once, with what starts it. */
export function AgentRegistrationPanel({ onClose }: { onClose: () => void }) {
  const [agent, setAgent] = useState<Schemas["RegisteredAgent"] | null>(null);
  const known = useQuery(apiQuery("/api/agents", { query: { limit: Infinity } })).data?.items ?? [];
  const capabilities = [...new Set(known.flatMap((it) => it.capabilities))].sort();
  const form = useForm({
    initial: { name: "", capabilities: [] as string[], version: "" },
    check: ({ name }) => ({ name: name.trim() === "" ? texts.nameMissing : undefined }),
    submit: ({ name, capabilities, version }, key) =>
      api.post("/api/agents/register", {
        body: { name: name.trim(), capabilities, version: version.trim() || null },
        key,
      }),
    touches: ["agents", "overview"],
    onDone: setAgent,
  });
  if (agent) {
    return <AgentKeyDialog agent={agent} issued={agent} isFirst onClose={onClose} />;
  }
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.register}
      description={texts.registerHint}
      action={texts.register}
    >
      <Field form={form} name="name" label={texts.name} hint={texts.nameHint}>
        {(bind) => <Input {...bind} autoFocus maxLength={200} />}
      </Field>
      <Field form={form} name="capabilities" label={texts.capabilities} hint={texts.capabilitiesHint}>
        {(bind) => (
          <Combobox
            {...bind}
            many
            free
            placeholder={texts.capabilitiesPlaceholder}
            options={capabilities.map((value) => ({ value, label: value }))}
          />
        )}
      </Field>
      <Field form={form} name="version" label={texts.version} optional>
        {(bind) => <Input {...bind} maxLength={200} />}
      </Field>
    </FormDialog>
  );
}
