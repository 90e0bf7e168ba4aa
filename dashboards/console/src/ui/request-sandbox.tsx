import { api } from "@/api/client";
import { EntityName } from "@/routing/names";
import { texts } from "@/texts/sandboxes";
import { useForm } from "./form";
import { Select } from "./choice";
import { Combobox } from "./combobox";
import { FormDialog } from "./form-dialog";
import { Field } from "./field";
import { findAgents } from "./find-agents";
import { Input } from "./input";

interface RequestSandboxFormProps {
  /** Whose it is at first. */
  agentId: string | null;
  onClose: () => void;
}

export function RequestSandboxForm({ agentId, onClose }: RequestSandboxFormProps) {
  const form = useForm({
    initial: { agent_id: agentId, image: "", egress: [] as string[], ttl_seconds: "3600" },
    check: ({ agent_id }) => ({ agent_id: agent_id === null ? texts.agentMissing : undefined }),
    submit: ({ agent_id, image, egress, ttl_seconds }, key) =>
      api.post("/api/agents/{id}/request-sandbox", {
        path: { id: agent_id ?? "" },
        body: { image: image.trim() || null, egress, ttl_seconds: Number(ttl_seconds) },
        key,
      }),
    touches: ["sandboxes"],
    done: texts.requested,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.request}
      description={texts.requestHint}
      action={texts.request}
    >
      <Field form={form} name="agent_id" label={texts.agent}>
        {(bind) => (
          <Combobox
            {...bind}
            load={findAgents}
            nameOf={(id) => <EntityName kind="agent" id={id} />}
          />
        )}
      </Field>
      <Field form={form} name="image" label={texts.image} hint={texts.imageHint} optional>
        {(bind) => <Input {...bind} maxLength={500} />}
      </Field>
      <Field form={form} name="egress" label={texts.egress} hint={texts.egressHint} optional>
        {(bind) => (
          <Combobox {...bind} many free placeholder={texts.egressPlaceholder} options={[]} />
        )}
      </Field>
      <Field form={form} name="ttl_seconds" label={texts.lasts}>
        {(bind) => <Select {...bind} options={texts.lengths} />}
      </Field>
    </FormDialog>
  );
}
