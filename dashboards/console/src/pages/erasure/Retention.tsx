import { useState } from "react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { texts } from "@/texts/erasure";
import { Async, Button, Card, Field, FormDialog, KeyValues, NumberInput, Skeleton, useForm } from "@/ui";

const periods = Object.keys(texts.periods) as (keyof typeof texts.periods)[];

/** The project's retention periods. */
export function Retention() {
  const retention = useQuery(apiQuery("/api/retention"));
  const [isEditing, setEditing] = useState(false);
  return (
    <Card title={texts.retention} actions={<Button onClick={() => setEditing(true)}>{texts.editRetention}</Button>}>
      <Async query={retention} skeleton={<Skeleton height={76} />}>
        {(days) => (
          <>
            <KeyValues
              items={periods.map((period) => [
                texts.periods[period].label,
                days[period] ? texts.days(days[period]) : texts.periods[period].fallback,
              ])}
            />
            {isEditing && <RetentionForm initial={days} onClose={() => setEditing(false)} />}
          </>
        )}
      </Async>
    </Card>
  );
}

function RetentionForm({ initial, onClose }: { initial: Schemas["Retention"]; onClose: () => void }) {
  const form = useForm({
    initial,
    submit: (body, key) => api.put("/api/retention", { body, key }),
    touches: ["retention"],
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.retention}
      description={texts.retentionWarning}
      action={texts.save}
    >
      {periods.map((period) => {
        const { label, fallback } = texts.periods[period];
        return (
          <Field key={period} form={form} name={period} label={label} hint={texts.ifEmpty(fallback)}>
            {(bind) => <NumberInput {...bind} value={bind.value ?? null} after={texts.unit} />}
          </Field>
        );
      })}
    </FormDialog>
  );
}
