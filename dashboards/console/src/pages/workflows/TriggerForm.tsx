import { api, type Schemas } from "@/api";
import { useOpen } from "@/app";
import { texts } from "@/texts/workflows";
import { FormDialog, useForm } from "@/ui";
import { missingOf, schemaOf, startingValues } from "@/ui/variables";
import { VariablesInput } from "@/ui/variables-input";

interface TriggerFormProps {
  workflow: Schemas["Workflow"];
  onClose: () => void;
}

/** Starts a run with the variables that the workflow asks for, and shows it. */
export function TriggerForm({ workflow, onClose }: TriggerFormProps) {
  const { openPage } = useOpen();
  const schema = schemaOf(workflow.variables_schema);
  const form = useForm({
    initial: { variables: startingValues(schema) },
    check: ({ variables }) => ({ variables: missingOf(schema, variables) }),
    submit: ({ variables }, key) =>
      api.post("/api/workflows/{id}/trigger", { path: { id: workflow.id }, body: { variables }, key }),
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
    </FormDialog>
  );
}
