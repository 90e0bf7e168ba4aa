import { api, type Schemas } from "@/api";
import { texts } from "@/texts/deployments";
import { Field, FormDialog, Input, NumberInput, useForm } from "@/ui";
import { useProviderHint } from "./use-provider-hint";

interface DeploymentFormProps {
  model: Pick<Schemas["Model"], "id" | "name">;
  /** Only its weight can change. */
  edited?: Schemas["ModelDeployment"];
  onClose: () => void;
}

interface Values {
  provider: string;
  upstream: string;
  weight: number | null;
}

export function DeploymentForm({ model, edited, onClose }: DeploymentFormProps) {
  const initial: Values = edited ?? { provider: "", upstream: "", weight: 1 };
  const form = useForm({
    initial,
    submit: ({ provider, upstream, weight }, key) =>
      api.post("/api/models/{id}/deployments", {
        path: { id: model.id },
        body: { provider: provider.trim(), upstream: upstream.trim() || null, weight },
        key,
      }),
    touches: ["model-deployments", "rate-limits"],
    done: texts.saved,
    onDone: onClose,
  });
  const providerHint = useProviderHint(form.values.provider);
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={texts.formTitle(model.name)} description={texts.formHint} action={texts.save}>
      <Field form={form} name="provider" label={texts.provider} hint={providerHint}>
        {(bind) => <Input {...bind} disabled={edited !== undefined} />}
      </Field>
      <Field form={form} name="upstream" label={texts.upstream} hint={texts.upstreamHint} optional>
        {(bind) => <Input {...bind} disabled={edited !== undefined} />}
      </Field>
      <Field form={form} name="weight" label={texts.weight} hint={texts.weightHint}>
        {(bind) => <NumberInput {...bind} />}
      </Field>
    </FormDialog>
  );
}
