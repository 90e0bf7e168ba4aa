import { useState } from "react";
import { api, apiQuery, changesOf, type Schemas, useCan, useQuery } from "@/api";
import { texts } from "@/texts/services";
import {
  askFirst,
  Combobox,
  Field,
  formatMoney,
  FormDialog,
  Input,
  MoneyInput,
  type Option,
  Select,
  SpendingReset,
  Switch,
  useForm,
} from "@/ui";
import { findRuns, findTasks } from "@/ui/find-tasks";
import { parsePercentages } from "./percentages";
import { periods, timeZones } from "./ServiceForm";
import { Whose } from "./Whose";

type Scope = Schemas["BudgetScope"];

export const scopes = (["total", "project", "agent", "task", "run", "user", "key", "customer"] as const).map((value) => ({
  value,
  label: texts.scopes[value],
}));

/** The scopes that name nothing, and that only admins of the installation set. */
export const isInstallationScope = (scope: Scope): scope is "total" | "project" =>
  scope === "total" || scope === "project";

interface BudgetFormProps {
  /** Left out: a new one. */
  budget?: Schemas["Budget"];
  onClose: () => void;
}

/** Limits what an agent, a task, a run or a person spends. */
export function BudgetForm({ budget, onClose }: BudgetFormProps) {
  const isInstallationAdmin = useCan()("installation");
  const customerPeriod = useQuery(apiQuery("/api/budgets/defaults")).data?.customer_budget_period;
  // As it was when the form opened: what others change meanwhile is not changed back.
  const [initial] = useState(() => valuesOf(budget, isInstallationAdmin ? "total" : "user"));
  const form = useForm({
    initial,
    check: ({ scope, scope_id, budget_usd, alert_thresholds }) => ({
      scope_id: !scope_id?.trim() && !isInstallationScope(scope) ? texts.whoseMissing : undefined,
      budget_usd: budget_usd === null ? texts.limitMissing : undefined,
      alert_thresholds: parsePercentages(alert_thresholds) ? undefined : texts.thresholdsWrong,
    }),
    submit: (values, key) => {
      const wanted = limitsOf(values);
      if (budget) {
        const body = changesOf(limitsOf(initial), wanted);
        return api.put("/api/budgets/{id}", { path: { id: budget.id }, body, key });
      }
      const { scope, scope_id } = values;
      if (scope === "customer") return setCustomerBudget(scope_id?.trim() ?? "", wanted, key);
      return api.post("/api/budgets", { body: { scope, ...(scope_id && { scope_id }), ...wanted }, key });
    },
    touches: ["budgets"],
    done: budget ? texts.saved : texts.budgetAdded,
    onDone: onClose,
  });
  const { scope } = form.values;
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={budget ? texts.editBudget : texts.addBudget}
      description={
        budget ? <Whose budget={budget} /> : texts.scopeHints[scope]
      }
      action={budget ? texts.editBudget : texts.addBudget}
    >
      {budget?.scope === "user" && <p className="text-sm text-muted">{texts.scopeHints.user}</p>}
      {!budget && (
        <div className="grid gap-4 sm:grid-cols-[140px_1fr]">
          <Field form={form} name="scope" label={texts.scope}>
            {(bind) => (
              <Select
                {...bind}
                options={scopes.filter(({ value }) => isInstallationAdmin || !isInstallationScope(value))}
                onChange={(scope) => form.set({ scope, scope_id: null, ...(scope === "customer" && customerPeriod && { period: customerPeriod }) })}
              />
            )}
          </Field>
          {scope === "customer" && (
            <Field form={form} name="scope_id" label={texts.customerId}>
              {(bind) => <Input {...bind} value={bind.value ?? ""} />}
            </Field>
          )}
          {scope !== "customer" && !isInstallationScope(scope) && (
            <Field form={form} name="scope_id" label={texts.whose}>
              {(bind) => <Combobox key={scope} {...bind} load={(words) => find(scope, words)} />}
            </Field>
          )}
        </div>
      )}
      <div className="grid gap-4 sm:grid-cols-2">
        <Field form={form} name="budget_usd" label={texts.limit}>
          {(bind) => <MoneyInput {...bind} autoFocus={!!budget} />}
        </Field>
        <Field form={form} name="alert_thresholds" label={texts.thresholds} hint={texts.thresholdsHint}>
          {(bind) => <Input {...bind} inputMode="numeric" />}
        </Field>
        <Field form={form} name="period" label={texts.period}>
          {(bind) => <Select {...bind} options={periods} />}
        </Field>
        <Field form={form} name="time_zone" label={texts.timeZone}>
          {(bind) => (
            <Combobox {...bind} options={timeZones} onChange={(zone) => bind.onChange(zone ?? "UTC")} />
          )}
        </Field>
      </div>
      <SpendingReset before={budget && initial} now={form.values} />
      <Switch
        label={texts.hardLimit}
        value={form.values.hard_limit}
        onChange={(hard_limit) => form.set({ hard_limit })}
      />
    </FormDialog>
  );
}

/** A customer who has spent something may already have a budget, from the project's default. */
async function setCustomerBudget(customer: string, limits: ReturnType<typeof limitsOf>, key: string) {
  const [existing] = (await api.get("/api/budgets", { query: { customer } })).items;
  if (!existing) return api.post("/api/budgets", { body: { scope: "customer", customer, ...limits }, key });
  const resets = existing.period !== limits.period || existing.time_zone !== limits.time_zone;
  if (resets || !existing.from_default) {
    const body = texts.replaceBudgetBody(texts.perPeriod(formatMoney(existing.budget_usd), existing.period), resets);
    await askFirst({ title: texts.replaceBudgetTitle(customer), body, action: texts.replaceBudget });
  }
  return api.put("/api/budgets/{id}", { path: { id: existing.id }, body: limits });
}

interface Values {
  scope: Scope;
  scope_id: string | null;
  budget_usd: number | null;
  period: Schemas["BudgetPeriod"];
  time_zone: string;
  alert_thresholds: string;
  hard_limit: boolean;
}

function valuesOf(budget: Schemas["Budget"] | undefined, scope: Scope): Values {
  return {
    scope: budget?.scope ?? scope,
    scope_id: budget?.scope_id ?? null,
    budget_usd: budget?.budget_usd ?? null,
    period: budget?.period ?? "none",
    time_zone: budget?.time_zone ?? "UTC",
    alert_thresholds: (budget?.alert_thresholds ?? [50, 80, 100]).join(", "),
    hard_limit: budget?.hard_limit ?? true,
  };
}

function limitsOf(values: Values) {
  const { budget_usd, period, time_zone, hard_limit, alert_thresholds } = values;
  return {
    budget_usd: budget_usd ?? 0,
    period,
    time_zone,
    hard_limit,
    alert_thresholds: parsePercentages(alert_thresholds) ?? [],
  };
}

/** Those whose budget it may be, by name. */
export async function find(scope: Exclude<Scope, "total" | "project" | "customer">, words: string): Promise<Option[]> {
  const has = (name: string) => name.toLowerCase().includes(words.trim().toLowerCase());
  switch (scope) {
    case "agent": {
      const { items } = await api.get("/api/agents", { query: { limit: Infinity } });
      return items.filter(({ name }) => has(name)).map(({ id, name }) => ({ value: id, label: name }));
    }
    case "key": {
      const { items } = await api.get("/api/keys", { query: { limit: Infinity } });
      return items
        .filter(({ name, status }) => status !== "revoked" && has(name))
        .map(({ id, name, prefix }) => ({ value: id, label: `${name} (${prefix})` }));
    }
    case "task":
      return findTasks(words);
    case "run":
      return findRuns(words);
    case "user": {
      const { items } = await api.get("/api/users", { query: { limit: Infinity } });
      return items
        .filter(({ email }) => has(email))
        .map(({ id, email }) => ({ value: id, label: email }));
    }
  }
}
