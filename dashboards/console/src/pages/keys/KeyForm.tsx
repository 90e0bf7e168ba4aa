import { useRef } from "react";
import { api, changesOf, type Schemas, useCan, useQuery } from "@/api";
import { wholeList } from "@/live";
import { texts } from "@/texts/keys";
import { texts as modelTexts } from "@/texts/models";
import { Checkbox, Combobox, Field, FormDialog, Input, MoneyInput, NumberInput, Select, SpendingReset, useForm } from "@/ui";
import type { Secret } from "./SecretDialog";

type Key = Schemas["GatewayKey"];

interface KeyFormProps {
  /** Null for a new key. */
  edited: Key | null;
  storesAll: boolean;
  onIssued: (secret: Secret) => void;
  onClose: () => void;
}

const DAY_MS = 86_400_000;
const MOST_DAYS = 36_500;

function valuesOf(key: Key | null) {
  return {
    name: key?.name ?? "",
    application: key?.user_id === null,
    budget_usd: key?.budget_usd ?? null,
    period: key?.period ?? "month",
    models: key?.models ?? [],
    tools: key?.tools ?? [],
    days: null as number | null,
    store_prompts: key?.store_prompts ?? false,
  };
}

/** An amount is sent together with its period. */
function limitsOf({ budget_usd, period, models, tools, days, store_prompts }: ReturnType<typeof valuesOf>, now: number) {
  return {
    budget: { budget_usd, period: budget_usd === null ? null : period },
    models: models.length > 0 ? models : null,
    tools: tools.length > 0 ? tools : null,
    expires_at: days === null ? null : new Date(now + days * DAY_MS).toISOString(),
    store_prompts,
  };
}

export function KeyForm({ edited, storesAll, onIssued, onClose }: KeyFormProps) {
  const can = useCan();
  const models = useQuery(wholeList("/api/models")).data?.map(({ name }) => ({ value: name, label: name })) ?? [];
  // A retry must send the same expiry under its idempotency key.
  const submittedAt = useRef<number | null>(null);
  const form = useForm({
    initial: valuesOf(edited),
    check: ({ name, days }) => ({
      name: name.trim() === "" ? texts.nameMissing : undefined,
      days: days !== null && (days < 1 || days > MOST_DAYS) ? texts.daysInvalid : undefined,
    }),
    submit: async (values, key) => {
      submittedAt.current ??= Date.now();
      const limits = limitsOf(values, submittedAt.current);
      if (edited) {
        const { budget, ...changes } = changesOf(limitsOf(valuesOf(edited), submittedAt.current), limits);
        await api.put("/api/keys/{id}", { path: { id: edited.id }, body: { ...budget, ...changes }, key });
      } else {
        const { budget, ...rest } = limits;
        const body = { name: values.name, application: values.application, ...budget, ...rest };
        onIssued({ ...(await api.post("/api/keys", { body, key })), models: limits.models });
      }
    },
    touches: ["keys"],
    ...(edited && { done: texts.saved }),
    onDone: onClose,
  });
  const isForced = storesAll && !form.values.application;
  const emptyMeans = (list: string[] | null | undefined) => (list?.length === 0 ? texts.nothing : texts.all);
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={edited ? texts.edit : texts.create} action={edited ? texts.save : texts.create}>
      <Field form={form} name="name" label={texts.name}>
        {(bind) => <Input {...bind} autoFocus disabled={edited !== null} placeholder={texts.nameExample} />}
      </Field>
      {!edited && can("admin") && (
        <Checkbox
          label={texts.forApplication}
          value={form.values.application}
          onChange={(application) => form.set({ application, store_prompts: application })}
        />
      )}
      <div className="grid gap-4 sm:grid-cols-2">
        <Field form={form} name="budget_usd" label={texts.budget} optional>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
        <Field form={form} name="period" label={texts.resets}>
          {(bind) => <Select {...bind} options={modelTexts.periods} disabled={form.values.budget_usd === null} />}
        </Field>
      </div>
      <SpendingReset before={typeof edited?.budget_usd === "number" && edited} now={form.values} />
      <Field form={form} name="models" label={texts.models} optional>
        {(bind) => <Combobox {...bind} many free options={models} placeholder={emptyMeans(edited?.models)} />}
      </Field>
      <Field form={form} name="tools" label={texts.tools} hint={texts.toolsHint} optional>
        {(bind) => <Combobox {...bind} many free options={[]} placeholder={emptyMeans(edited?.tools)} />}
      </Field>
      <Field form={form} name="days" label={texts.expiresIn} hint={edited && texts.keepsExpiry} optional>
        {(bind) => <NumberInput {...bind} after={texts.days} />}
      </Field>
      <Checkbox
        label={isForced ? texts.alwaysStored : texts.storePrompts}
        value={isForced || form.values.store_prompts}
        disabled={isForced}
        onChange={(store_prompts) => form.set({ store_prompts })}
      />
    </FormDialog>
  );
}
