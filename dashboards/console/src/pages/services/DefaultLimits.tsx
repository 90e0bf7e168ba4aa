import { useState } from "react";
import { type Answer, api, apiQuery, changesOf, useQuery } from "@/api";
import { texts } from "@/texts/services";
import { Button, Field, formatMoney, FormDialog, MoneyInput, NumberInput, Select, SpendingReset, useForm } from "@/ui";
import { periods } from "./ServiceForm";

const { defaults: words } = texts;

/** The project's default limits for each customer and each task. */
export function DefaultLimits() {
  const limits = useQuery(apiQuery("/api/budgets/defaults")).data;
  const [isEditing, setEditing] = useState(false);
  if (!limits) return null;
  const { customer_budget_usd: customerUsd, task_budget_usd: taskUsd, task_call_limit: calls } = limits;
  const perCustomer = customerUsd !== null && texts.perPeriod(formatMoney(customerUsd), limits.customer_budget_period);
  const perTask = [taskUsd !== null && formatMoney(taskUsd), calls !== null && words.calls(calls)].filter(Boolean).join(", ");
  return (
    <div className="flex flex-wrap items-center gap-3 text-sm">
      <span className="text-muted">{words.perCustomer(perCustomer || texts.noLimitShort)}</span>
      <span className="text-muted">{words.perTask(perTask || texts.noLimitShort)}</span>
      <Button size="sm" needs="admin" onClick={() => setEditing(true)}>
        {words.set}
      </Button>
      {isEditing && <LimitsForm limits={limits} onClose={() => setEditing(false)} />}
    </div>
  );
}

function LimitsForm({ limits, onClose }: { limits: Answer<"/api/budgets/defaults", "get">; onClose: () => void }) {
  const [initial] = useState(limits);
  const form = useForm({
    initial,
    submit: (values, key) => api.put("/api/budgets/defaults", { body: changesOf(initial, values), key }),
    touches: ["budgets"],
    done: texts.saved,
    onDone: onClose,
  });
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={words.title} description={words.body} action={words.set}>
      <div className="grid gap-4 sm:grid-cols-2">
        <Field form={form} name="customer_budget_usd" label={words.customer} hint={words.customerHint}>
          {(bind) => <MoneyInput {...bind} autoFocus />}
        </Field>
        <Field form={form} name="customer_budget_period" label={texts.period}>
          {(bind) => <Select {...bind} options={periods} />}
        </Field>
        <Field form={form} name="task_budget_usd" label={words.task} hint={words.taskHint}>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
        <Field form={form} name="task_call_limit" label={words.callLimit} hint={words.callLimitHint}>
          {(bind) => <NumberInput {...bind} />}
        </Field>
      </div>
      <SpendingReset before={initial.customer_budget_usd !== null && { period: initial.customer_budget_period }} now={{ period: form.values.customer_budget_period }} />
    </FormDialog>
  );
}
