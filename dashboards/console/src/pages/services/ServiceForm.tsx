import { useState } from "react";
import { api, changesOf } from "@/api";
import { texts } from "@/texts/services";
import {
  Combobox,
  Field,
  FormDialog,
  Input,
  MoneyInput,
  Select,
  SpendingReset,
  Switch,
  Textarea,
  useForm,
} from "@/ui";
import { parsePercentages } from "./percentages";
import { useServiceNames } from "./queries";
import type { ServiceStatus } from "./types";

export const periods = (["none", "day", "week", "month"] as const).map((value) => ({
  value,
  label: texts.periods[value],
}));
export const timeZones = ["UTC", ...Intl.supportedValuesOf("timeZone")].map((value) => ({
  value,
  label: value,
}));

interface ServiceFormProps {
  /** Left out: a new one. */
  service?: ServiceStatus;
  onClose: () => void;
}

/** Adds a service, or changes what is said of one. */
export function ServiceForm({ service, onClose }: ServiceFormProps) {
  const others = useServiceNames().filter(({ id }) => id !== service?.id);
  // As it was when the form opened: what others change meanwhile is not changed back.
  const [initial] = useState(() => valuesOf(service));
  const form = useForm({
    initial,
    check: ({ name, alert_thresholds }) => ({
      name: name.trim() === "" ? texts.nameMissing : undefined,
      alert_thresholds: parsePercentages(alert_thresholds) ? undefined : texts.thresholdsWrong,
    }),
    submit: (values, key): Promise<unknown> => {
      if (!service) return api.post("/api/services", { body: bodyOf(values), key });
      const all = (of: typeof values) => ({
        ...bodyOf(of),
        estimate_floor_usd: of.estimate_floor_usd,
      });
      const body = changesOf(all(initial), all(values));
      return api.put("/api/services/{id}", { path: { id: service.id }, body, key });
    },
    touches: ["services", "overview", "analytics"],
    done: service ? texts.saved : texts.added,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={service ? texts.editTitle(service.name) : texts.add}
      action={service ? texts.edit : texts.add}
    >
      <Field form={form} name="name" label={texts.name}>
        {(bind) => <Input {...bind} autoFocus maxLength={200} />}
      </Field>
      <Field form={form} name="description" label={texts.description} optional>
        {(bind) => <Textarea {...bind} rows={2} />}
      </Field>
      <div className="grid gap-4 sm:grid-cols-2">
        <Field form={form} name="budget_usd" label={texts.limit} hint={texts.limitHint}>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
        <Field form={form} name="period" label={texts.period}>
          {(bind) => <Select {...bind} options={periods} />}
        </Field>
        <Field form={form} name="time_zone" label={texts.timeZone}>
          {(bind) => (
            <Combobox {...bind} options={timeZones} onChange={(zone) => bind.onChange(zone ?? "UTC")} />
          )}
        </Field>
        <Field form={form} name="alert_thresholds" label={texts.thresholds} hint={texts.thresholdsHint}>
          {(bind) => <Input {...bind} inputMode="numeric" />}
        </Field>
      </div>
      <SpendingReset before={service && initial} now={form.values} />
      <Field form={form} name="substitute_service_id" label={texts.substitute} hint={texts.substituteHint} optional>
        {(bind) => (
          <Combobox
            {...bind}
            options={others.map(({ id, name }) => ({ value: id, label: name }))}
            nameOf={() => service?.substitute_name}
          />
        )}
      </Field>
      {service && (
        <Field form={form} name="estimate_floor_usd" label={texts.floor} hint={texts.floorHint} optional>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
      )}
      <Switch
        label={texts.hardLimit}
        value={form.values.hard_limit}
        onChange={(hard_limit) => form.set({ hard_limit })}
      />
    </FormDialog>
  );
}

function valuesOf(service: ServiceStatus | undefined) {
  return {
    name: service?.name ?? "",
    description: service?.description ?? "",
    budget_usd: service?.budget_usd ?? null,
    period: service?.period ?? "month",
    time_zone: service?.time_zone ?? "UTC",
    substitute_service_id: service?.substitute_service_id ?? null,
    alert_thresholds: (service?.alert_thresholds ?? [50, 80, 100]).join(", "),
    hard_limit: service?.hard_limit ?? true,
    estimate_floor_usd: service?.estimate_floor_usd ?? null,
  };
}

function bodyOf(values: ReturnType<typeof valuesOf>) {
  const { budget_usd, period, time_zone, substitute_service_id, hard_limit } = values;
  return {
    name: values.name.trim(),
    description: values.description.trim() || null,
    budget_usd,
    period,
    time_zone,
    substitute_service_id,
    hard_limit,
    alert_thresholds: parsePercentages(values.alert_thresholds) ?? [],
  };
}
