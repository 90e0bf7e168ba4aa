import { useState } from "react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { texts } from "@/texts/services";
import { Button, Field, formatMoney, FormDialog, MoneyInput, Select, SpendingReset, useForm } from "@/ui";
import { periods } from "./ServiceForm";

/** The project's default budget per member. */
export function MemberBudget() {
  const budget = useQuery(apiQuery("/api/budgets/member-default")).data;
  const [isEditing, setEditing] = useState(false);
  if (!budget) return null;
  const limit =
    typeof budget.budget_usd === "number"
      ? texts.perPeriod(formatMoney(budget.budget_usd), budget.period ?? "month")
      : texts.noLimitShort;
  return (
    <div className="flex flex-wrap items-center gap-3 text-sm">
      <span className="text-muted">{texts.memberBudgetIs(limit)}</span>
      <Button size="sm" needs="admin" onClick={() => setEditing(true)}>
        {texts.setMemberBudget}
      </Button>
      {isEditing && <MemberBudgetForm budget={budget} onClose={() => setEditing(false)} />}
    </div>
  );
}

function MemberBudgetForm({ budget, onClose }: { budget: Schemas["MemberBudget"]; onClose: () => void }) {
  const form = useForm({
    initial: { budget_usd: budget.budget_usd ?? null, period: budget.period ?? "month" },
    submit: (body, key) => api.put("/api/budgets/member-default", { body, key }),
    touches: ["budgets", "keys"],
    done: texts.saved,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.memberBudget}
      description={texts.memberBudgetBody}
      action={texts.setMemberBudget}
    >
      <div className="grid gap-4 sm:grid-cols-2">
        <Field form={form} name="budget_usd" label={texts.limit} hint={texts.limitHint}>
          {(bind) => <MoneyInput {...bind} autoFocus />}
        </Field>
        <Field form={form} name="period" label={texts.period}>
          {(bind) => <Select {...bind} options={periods} />}
        </Field>
      </div>
      <SpendingReset before={typeof budget.budget_usd === "number" && budget} now={form.values} />
    </FormDialog>
  );
}
