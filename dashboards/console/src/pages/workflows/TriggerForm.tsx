import { api, type Schemas } from "@/api";
import { useOpen } from "@/app";
import { texts as campaigns } from "@/texts/campaigns";
import { texts } from "@/texts/workflows";
import { Field, FormDialog, MoneyInput, useForm } from "@/ui";
import { missingOf, schemaOf, startingValues } from "@/ui/variables";
import { VariablesInput } from "@/ui/variables-input";
import { budgetOf } from "@/ui/workflow-definition";

interface TriggerFormProps {
  workflow: Schemas["Workflow"];
  onClose: () => void;
}

/** Starts a run with the variables that the workflow asks for, and shows it. */
export function TriggerForm({ workflow, onClose }: TriggerFormProps) {
  const { openPage } = useOpen();
  const schema = schemaOf(workflow.variables_schema);
  const form = useForm({
    initial: { variables: startingValues(schema), budget_usd: null as number | null },
    check: ({ variables }) => ({ variables: missingOf(schema, variables) }),
    submit: (body, key) =>
      api.post("/api/workflows/{id}/trigger", { path: { id: workflow.id }, body, key }),
    touches: ["workflow-runs", "tasks", "overview"],
    done: texts.started,
    onDone: (run) => {
      onClose();
      openPage("run", run.id);
    },
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.startTitle(workflow.name)}
      description={workflow.description}
      action={texts.start}
    >
      <VariablesInput
        schema={schema}
        value={form.values.variables}
        onChange={(variables) => form.set({ variables })}
        error={form.field("variables").error}
        title={texts.variables}
        nothing={texts.noVariables}
      />
      <Field form={form} name="budget_usd" label={texts.budget} hint={campaigns.budgetDefault(budgetOf(workflow))} optional>
        {(bind) => <MoneyInput {...bind} />}
      </Field>
    </FormDialog>
  );
}
