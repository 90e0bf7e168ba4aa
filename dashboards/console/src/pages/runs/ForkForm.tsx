import { api, apiQuery, changesOf, removedFrom, type Schemas, useQuery } from "@/api";
import { useOpen } from "@/app";
import { texts } from "@/texts/runs";
import { Callout, Field, FormDialog, Select, useForm } from "@/ui";
import { schemaOf, variablesOf } from "@/ui/variables";
import { VariablesInput } from "@/ui/variables-input";
import { forkable, likelyFork } from "./steps";

interface ForkFormProps {
  run: Schemas["RunDetail"];
  onClose: () => void;
}

/** A new run from a step on, with other variables. */
export function ForkForm({ run, onClose }: ForkFormProps) {
  const { openPage } = useOpen();
  const before = variablesOf(run.variables);
  const workflow = useQuery(apiQuery("/api/workflows/{id}", { path: { id: run.workflow_id } }));
  const form = useForm({
    initial: { from_key: likelyFork(run.templates), variables: before },
    check: ({ from_key }) => ({ from_key: from_key === null ? texts.noFork : undefined }),
    submit: ({ from_key, variables }, key) =>
      api.post("/api/workflow-runs/{id}/fork", {
        path: { id: run.id },
        body: {
          from_key: from_key ?? "",
          variables: changesOf(before, variables),
          without: removedFrom(before, variables),
        },
        key,
      }),
    touches: ["workflow-runs", "overview"],
    done: texts.forked,
    onDone: (started) => {
      onClose();
      openPage("run", started.id);
    },
  });
  const steps = forkable(run.templates).map(({ key }) => ({ value: key, label: key }));
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.forkTitle}
      description={texts.forkBody}
      action={texts.fork}
    >
      {steps.length === 0 && <Callout tone="person" title={texts.noFork} />}
      <Field form={form} name="from_key" label={texts.from} hint={texts.fromHint}>
        {(bind) => <Select {...bind} options={steps} />}
      </Field>
      {workflow.data && (
        <VariablesInput
          schema={schemaOf(workflow.data.variables_schema)}
          value={form.values.variables}
          onChange={(variables) => form.set({ variables })}
          error={form.field("variables").error}
          title={texts.variables}
          nothing={texts.noVariables}
        />
      )}
    </FormDialog>
  );
}
