import type { Schemas } from "@/api";
import { texts } from "@/texts/models";
import { Callout, Combobox, Field, FormDialog, Input, MoneyInput, NumberInput, Select, SpendingReset, useForm } from "@/ui";
import { saveModel } from "./save-model";
import { useProviderHint } from "./use-provider-hint";

interface EditModelFormProps {
  /** As it was when the form opened. */
  model: Schemas["Model"];
  /** Of all models. */
  names: readonly string[];
  onClose: () => void;
}

const prices = [
  ["input_price", texts.inputPrice],
  ["output_price", texts.outputPrice],
  ["cached_input_price", texts.cachedInputPrice],
  ["cache_write_price", texts.cacheWritePrice],
] as const;

/** These can be changed, but not cleared. */
const kept = ["provider", "upstream", "max_output_tokens", ...prices.map(([name]) => name)] as const;

export function EditModelForm({ model, names, onClose }: EditModelFormProps) {
  const form = useForm({
    initial: model,
    check: (values) => {
      const cleared = kept.filter((name) => model[name] !== null && String(values[name] ?? "").trim() === "");
      return Object.fromEntries(cleared.map((name) => [name, texts.valueMissing]));
    },
    submit: (values) => saveModel(model, { ...values, provider: values.provider.trim(), upstream: values.upstream.trim() }),
    touches: ["models", "model-deployments", "services"],
    done: texts.saved,
    onDone: onClose,
  });
  const providerHint = useProviderHint(form.values.provider);
  const isMoved = form.values.provider !== model.provider || form.values.upstream !== model.upstream;
  const fallbacks = names.filter((name) => name !== model.name).map((name) => ({ value: name, label: name }));
  return (
    <FormDialog
      open
      wide
      onOpenChange={onClose}
      form={form}
      title={texts.editTitle(model.name)}
      description={model.is_pattern ? undefined : texts.editHint}
      action={texts.save}
    >
      <div className="grid gap-4 sm:grid-cols-2">
        <Field form={form} name="provider" label={texts.provider} hint={providerHint}>
          {(bind) => <Input {...bind} />}
        </Field>
        <Field form={form} name="upstream" label={texts.upstream}>
          {(bind) => <Input {...bind} disabled={model.is_pattern} />}
        </Field>
        {!model.is_pattern &&
          prices.map(([name, label]) => (
            <Field key={name} form={form} name={name} label={label} hint={texts.priceHint} optional={model[name] === null}>
              {(bind) => <MoneyInput {...bind} />}
            </Field>
          ))}
        <Field form={form} name="budget_usd" label={texts.budget} hint={texts.budgetHint} optional>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
        <Field form={form} name="period" label={texts.period}>
          {(bind) => <Select {...bind} options={texts.periods} />}
        </Field>
        <Field
          form={form}
          name="max_output_tokens"
          label={texts.maxOutput}
          hint={texts.maxOutputHint}
          optional={model.max_output_tokens === null}
        >
          {(bind) => <NumberInput {...bind} />}
        </Field>
        <Field form={form} name="fallback" label={texts.fallback} hint={texts.fallbackHint} optional>
          {(bind) => <Combobox {...bind} options={fallbacks} />}
        </Field>
      </div>
      {isMoved && !model.is_pattern && <Callout tone="info" title={texts.movedHint} />}
      <SpendingReset before={model} now={form.values} />
    </FormDialog>
  );
}
