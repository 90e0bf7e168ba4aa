import { type ReactNode, useMemo, useState } from "react";
import { useNames } from "@/app";
import { texts } from "@/texts/tasks";
import {
  Button,
  Combobox,
  Field,
  type Form,
  Input,
  JsonInput,
  MoneyInput,
  NumberInput,
  Select,
  Textarea,
} from "@/ui";
import type { TaskValues } from "./fields";
import { priorities } from "./task";

interface TaskFieldsProps {
  form: Form<TaskValues>;
  /** Begins with all settings. */
  isWhole?: boolean;
  /** Adds the settings that cannot be changed later. */
  isNew?: boolean;
  children?: ReactNode;
}

/** The inputs of a task: what nearly every task needs, then the rest on demand. */
export function TaskFields({ form, isWhole = false, isNew = false, children }: TaskFieldsProps) {
  const [isOpen, setOpen] = useState(isWhole);
  const { fields } = texts;
  const capabilities = useOptions("capability");
  return (
    <>
      <TextFields form={form} />
      <div className="grid gap-4 sm:grid-cols-2">
        <Field form={form} name="priority" label={texts.priority}>
          {(bind) => <Select options={priorities} {...bind} />}
        </Field>
        <ServiceField form={form} />
      </div>
      <Field
        form={form}
        name="required_capabilities"
        label={fields.capabilities}
        hint={fields.capabilitiesHint}
        optional
      >
        {(bind) => <Combobox {...bind} many free options={capabilities} placeholder="" />}
      </Field>
      <Field form={form} name="payload" label={fields.payload} hint={fields.payloadHint}>
        {(bind) => <JsonInput rows={4} {...bind} />}
      </Field>
      {isOpen ? (
        <Settings form={form} isNew={isNew} />
      ) : (
        <Button kind="quiet" size="sm" className="self-start" onClick={() => setOpen(true)}>
          {fields.more}
        </Button>
      )}
      {children}
    </>
  );
}

/** The title and the description. An assignment has nothing else to edit. */
export function TextFields({ form }: { form: Form<TaskValues> }) {
  return (
    <>
      <Field form={form} name="title" label={texts.fields.title}>
        {(bind) => <Input autoFocus maxLength={500} {...bind} />}
      </Field>
      <Field form={form} name="description" label={texts.fields.description} optional>
        {(bind) => <Textarea rows={2} {...bind} />}
      </Field>
    </>
  );
}

/** All things of a kind that have a name, to choose from. */
function useOptions(kind: string) {
  const names = useNames(kind);
  return useMemo(() => [...names].map(([value, label]) => ({ value, label })), [names]);
}

function ServiceField({ form }: { form: Form<TaskValues> }) {
  const services = useNames("service");
  const options = useOptions("service");
  return (
    <Field form={form} name="service_id" label={texts.fields.service} optional>
      {(bind) => (
        <Combobox
          {...bind}
          options={options}
          placeholder={texts.fields.none}
          nameOf={(id) => services.get(id)}
        />
      )}
    </Field>
  );
}

function Settings({ form, isNew }: { form: Form<TaskValues>; isNew: boolean }) {
  const { fields } = texts;
  return (
    <div className="grid gap-4 sm:grid-cols-2">
      <Field form={form} name="run_at" label={fields.runAt} optional>
        {(bind) => <Input type="datetime-local" {...bind} />}
      </Field>
      <Field form={form} name="estimated_cost_usd" label={fields.estimate} optional>
        {(bind) => <MoneyInput {...bind} />}
      </Field>
      <Field form={form} name="max_retries" label={fields.retries}>
        {(bind) => <NumberInput {...bind} />}
      </Field>
      <Field form={form} name="timeout_seconds" label={fields.timeout} optional>
        {(bind) => <NumberInput after={fields.seconds} {...bind} />}
      </Field>
      {isNew && (
        <>
          <Field form={form} name="concurrency_key" label={texts.concurrencyKey} hint={fields.keyHint} optional>
            {(bind) => <Input {...bind} />}
          </Field>
          <Field form={form} name="concurrency_limit" label={texts.concurrencyLimit} hint={fields.limitHint} optional>
            {(bind) => <NumberInput {...bind} />}
          </Field>
        </>
      )}
    </div>
  );
}
