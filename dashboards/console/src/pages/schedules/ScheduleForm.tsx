import { useState } from "react";
import { api, apiQuery, changesOf, type Schemas, useQuery } from "@/api";
import { texts as campaigns } from "@/texts/campaigns";
import { cronInWords } from "@/texts/cron";
import { texts } from "@/texts/schedules";
import { Combobox, Field, FormDialog, Input, MoneyInput, Select, useForm } from "@/ui";
import { NumberInput } from "@/ui/input";
import type { JsonSchema } from "@/ui/schema-fields";
import { schemaOf, startingValues, type Variables, variablesOf } from "@/ui/variables";
import { VariablesInput } from "@/ui/variables-input";
import { assignsOf, budgetOf } from "@/ui/workflow-definition";
import { loadWorkflows, useWorkflow } from "@/ui/workflow-input";
import type { Schedule } from "./schedule";
import { allZones, ownZone, timeIn } from "./zones";

interface ScheduleFormProps {
  /** The one that is edited. */
  schedule?: Schedule;
  onClose: () => void;
  onDone?: (schedule: Schedule) => void;
}

interface Values {
  name: string;
  workflow: string | null;
  cron: string;
  time_zone: string;
  /** Until the user chooses one, the API's default applies, which depends on the workflow. */
  overlap: Schemas["Overlap"] | undefined;
  budget_usd: number | null;
  /** Null: what the workflow's schema begins with. */
  variables: Variables | null;
  /** Of numbers that are left empty the usual one is meant. */
  catch_up_seconds: number | null;
  jitter_seconds: number | null;
  pause_after_failures: number | null;
}

const usual = { catch_up_seconds: 3600, jitter_seconds: 0, pause_after_failures: 5 };

function valuesOf(schedule: Schedule | undefined): Values {
  const { catch_up_seconds, jitter_seconds, pause_after_failures } = schedule ?? usual;
  return {
    name: schedule?.name ?? "",
    workflow: schedule?.workflow ?? null,
    cron: schedule?.cron ?? "0 8 * * mon-fri",
    time_zone: schedule?.time_zone ?? ownZone(),
    overlap: schedule?.overlap,
    budget_usd: schedule?.budget_usd ?? null,
    variables: schedule ? variablesOf(schedule.variables) : null,
    catch_up_seconds,
    jitter_seconds,
    pause_after_failures,
  };
}

function bodyOf(values: Values, variables: Variables) {
  const { workflow, catch_up_seconds, jitter_seconds, pause_after_failures } = values;
  return {
    ...values,
    workflow: workflow ?? "",
    variables,
    catch_up_seconds: catch_up_seconds ?? usual.catch_up_seconds,
    jitter_seconds: jitter_seconds ?? usual.jitter_seconds,
    pause_after_failures: pause_after_failures ?? usual.pause_after_failures,
  };
}

const overlaps = (["skip", "allow", "cancel_previous"] as const).map((value) => ({
  value,
  label: texts.overlaps[value],
}));

export function ScheduleForm({ schedule, onClose, onDone }: ScheduleFormProps) {
  // As it was when the form opened: what others change meanwhile is not changed back.
  const [initial] = useState(() => valuesOf(schedule));
  const form = useForm({
    initial,
    submit: (values, key) => {
      const wanted = bodyOf(values, variables);
      if (!schedule) return api.post("/api/schedules", { body: wanted, key });
      const body = changesOf(bodyOf(initial, initial.variables ?? {}), wanted);
      return api.put("/api/schedules/{id}", { path: { id: schedule.id }, body, key });
    },
    touches: ["schedules"],
    done: schedule ? texts.saved : texts.created,
    onDone: (saved) => {
      onClose();
      onDone?.(saved);
    },
  });
  const { values } = form;
  const workflow = useWorkflow(values.workflow);
  const schema: JsonSchema = schemaOf(workflow?.variables_schema);
  const variables: Variables = values.variables ?? startingValues(schema);
  const usualOverlap = assignsOf(workflow).size > 0 ? "allow" : "skip";
  const nextStart = useNextStart(values.cron, values.time_zone);
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={schedule ? texts.edit : texts.createTitle}
      action={schedule ? texts.save : texts.create}
    >
      <Field form={form} name="name" label={texts.name}>
        {(bind) => <Input {...bind} maxLength={200} />}
      </Field>
      <Field form={form} name="workflow" label={texts.workflow} hint={texts.workflowHint}>
        {({ onChange, ...bind }) => (
          <Combobox
            {...bind}
            load={loadWorkflows}
            onChange={(next) => {
              onChange(next);
              form.set({ variables: next === initial.workflow ? initial.variables : null });
            }}
          />
        )}
      </Field>
      <Field
        form={form}
        name="cron"
        label={texts.cron}
        hint={[cronInWords(values.cron) ?? texts.cronHint, nextStart].filter(Boolean).join(" · ")}
      >
        {(bind) => <Input {...bind} className="font-mono" />}
      </Field>
      <Field form={form} name="time_zone" label={texts.timeZone}>
        {(bind) => (
          <Combobox {...bind} options={zones} onChange={(zone) => bind.onChange(zone ?? "UTC")} />
        )}
      </Field>
      <Field form={form} name="overlap" label={texts.overlap}>
        {(bind) => <Select {...bind} value={bind.value ?? usualOverlap} options={overlaps} />}
      </Field>
      <Field form={form} name="budget_usd" label={texts.budget} hint={campaigns.budgetDefault(budgetOf(workflow))} optional>
        {(bind) => <MoneyInput {...bind} />}
      </Field>
      {workflow ? (
        <VariablesInput
          key={workflow.name}
          schema={schema}
          value={variables}
          onChange={(next) => form.set({ variables: next })}
          error={form.field("variables").error}
          title={texts.variables}
          nothing={texts.noVariables}
        />
      ) : (
        <p className="text-sm text-muted">{texts.chooseFirst}</p>
      )}
      <details>
        <summary className="rounded text-sm text-muted hover:text-ink">{texts.more}</summary>
        <div className="mt-3 flex flex-col gap-4">
          <Field form={form} name="catch_up_seconds" label={texts.catchUp}>
            {(bind) => <NumberInput {...bind} after={texts.seconds} />}
          </Field>
          <Field form={form} name="jitter_seconds" label={texts.jitter}>
            {(bind) => <NumberInput {...bind} after={texts.seconds} />}
          </Field>
          <Field
            form={form}
            name="pause_after_failures"
            label={texts.failures}
            hint={texts.failuresHint}
          >
            {(bind) => <NumberInput {...bind} />}
          </Field>
        </div>
      </details>
    </FormDialog>
  );
}

const zones = allZones().map((zone) => ({ value: zone, label: zone }));

/** When it would start next; empty while the expression makes no sense. */
function useNextStart(cron: string, time_zone: string): string {
  const preview = apiQuery("/api/schedules/preview", { query: { cron, time_zone, n: 1 } });
  const at = useQuery({ ...preview, enabled: cron.trim() !== "", retry: false }).data?.items[0];
  const time = at && timeIn(at, time_zone);
  return time ? texts.starts(time) : "";
}
