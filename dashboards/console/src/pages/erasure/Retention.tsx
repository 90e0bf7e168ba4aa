import { useState } from "react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { wholeList } from "@/live";
import { texts } from "@/texts/erasure";
import { Async, Button, Card, Field, FormDialog, KeyValues, NumberInput, Skeleton, useConfirm, useForm } from "@/ui";

const periods = Object.keys(texts.periods) as (keyof typeof texts.periods)[];

/** Describes what applies where the project sets no period. */
function useFallback() {
  const settings = useQuery(wholeList("/api/settings")).data;
  return (period: (typeof periods)[number]) => {
    const { setting } = texts.periods[period];
    return setting ? texts.inherited(settings?.find(({ key }) => key === setting)?.value) : texts.forever;
  };
}

/** The project's retention periods. */
export function Retention() {
  const retention = useQuery(apiQuery("/api/retention"));
  const fallbackOf = useFallback();
  const [isEditing, setEditing] = useState(false);
  return (
    <Card title={texts.retention} actions={<Button onClick={() => setEditing(true)}>{texts.editRetention}</Button>}>
      <Async query={retention} skeleton={<Skeleton height={76} />}>
        {(days) => (
          <>
            <KeyValues
              items={periods.map((period) => [
                texts.periods[period].label,
                days[period] ? texts.days(days[period]) : fallbackOf(period),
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
  const confirm = useConfirm();
  const fallbackOf = useFallback();
  const form = useForm({
    initial,
    submit: async (body, key) => {
      const isShorter = periods.some((it) => (body[it] ?? Infinity) < (initial[it] ?? Infinity));
      if (isShorter && !(await confirm({ title: texts.shortenTitle, body: texts.retentionWarning, action: texts.shorten }))) return false;
      await api.put("/api/retention", { body, key });
      return true;
    },
    touches: ["retention"],
    onDone: (isSaved) => isSaved && onClose(),
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.retention}
      action={texts.save}
    >
      {periods.map((period) => {
        const { label } = texts.periods[period];
        return (
          <Field key={period} form={form} name={period} label={label} hint={texts.ifEmpty(fallbackOf(period))}>
            {(bind) => <NumberInput {...bind} value={bind.value ?? null} after={texts.unit} />}
          </Field>
        );
      })}
    </FormDialog>
  );
}
