import { api, type Schemas } from "@/api";
import { texts } from "@/texts/projects";
import { Field, FormDialog, Input, MoneyInput, Select, SpendingReset, toast, useConfirm, useForm } from "@/ui";
import { periods } from "./fields";

interface ProjectFormProps {
  project?: Schemas["Project"];
  budget?: Schemas["Budget"] | undefined;
  onClose: () => void;
}

/** Creates a project with its budget, or sets the budget of an existing project. */
export function ProjectForm({ project, budget, onClose }: ProjectFormProps) {
  const title = project ? texts.setBudget : texts.create;
  const confirm = useConfirm();
  const form = useForm({
    initial: { name: "", budget_usd: budget?.budget_usd ?? null, period: budget?.period ?? "month" },
    submit: async ({ name, budget_usd, period }, key) => {
      const limit = budget_usd === null ? null : { budget_usd, period };
      if (!project) {
        await api.post("/api/projects", { body: { name: name.trim(), ...limit }, key });
      } else if (budget && limit) {
        await api.put("/api/budgets/{id}", { path: { id: budget.id }, body: limit, key });
      } else if (budget) {
        if (!(await confirm({ title: texts.removeBudgetTitle, body: texts.removeBudgetBody, action: texts.removeBudget }))) return false;
        await api.delete("/api/budgets/{id}", { path: { id: budget.id }, key });
      } else if (limit) {
        await api.post("/api/budgets", { body: { scope: "project", scope_id: project.id, ...limit }, key });
      }
      return true;
    },
    touches: ["projects", "budgets"],
    onDone: (isSaved) => {
      if (!isSaved) return;
      toast({ title: project ? texts.updated : texts.created, kind: "done" });
      onClose();
    },
  });
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={title} action={title}>
      {!project && (
        <Field form={form} name="name" label={texts.name} hint={texts.nameHint}>
          {(bind) => <Input {...bind} autoFocus maxLength={40} />}
        </Field>
      )}
      <Field form={form} name="budget_usd" label={texts.budget} hint={texts.budgetHint}>
        {(bind) => <MoneyInput {...bind} autoFocus={!!project} />}
      </Field>
      <Field form={form} name="period" label={texts.period}>
        {(bind) => <Select {...bind} options={periods} />}
      </Field>
      <SpendingReset before={budget} now={form.values} />
    </FormDialog>
  );
}
