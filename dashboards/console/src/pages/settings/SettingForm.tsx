import { api, isSameJson, type Schemas } from "@/api";
import { texts } from "@/texts/settings";
import { Button, FormDialog, type JsonSchema, SchemaFields, toast, useAction, useConfirm, useForm } from "@/ui";
import { allowedWords, valueWords } from "./value";

interface SettingFormProps {
  setting: Schemas["Setting"];
  onClose: () => void;
}

/** Asks before a retention period gets shorter. Resolves to whether the change may be made. */
function useConsent({ key, value }: Schemas["Setting"]) {
  const confirm = useConfirm();
  return async (next: unknown) =>
    !(key.startsWith("retention_") && Number(next) < Number(value)) ||
    !!(await confirm({ title: texts.shortenTitle, body: texts.shortenBody, action: texts.shorten }));
}

/** A setting's value, by an input that its schema makes. It counts at once. */
export function SettingForm({ setting, onClose }: SettingFormProps) {
  const { key, unit, description, default_value } = setting;
  const path = { key };
  const consents = useConsent(setting);
  const form = useForm({
    initial: { value: setting.value },
    check: ({ value }) => ({ value: value === undefined ? texts.missing : undefined }),
    submit: async ({ value }, key) => {
      // Others may have set it meanwhile.
      if (isSameJson(value, setting.value)) return setting;
      if (!(await consents(value))) return null;
      return api.put("/api/settings/{key}", { path, body: { value }, key });
    },
    touches: ["settings"],
    onDone: (saved) => {
      if (saved === null) return;
      toast({ title: texts.saved(key), kind: "done" });
      onClose();
    },
  });
  const { value, error } = form.field("value");
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={<span className="font-mono text-base">{key}</span>}
      description={description}
      action={texts.save}
      aside={<ToDefault setting={setting} onDone={onClose} />}
    >
      <SchemaFields
        schema={{ properties: { value: inputSchema(setting) }, required: ["value"] }}
        value={{ value }}
        errors={error ? { value: error } : {}}
        onChange={(next) => form.set({ value: (next as { value?: unknown }).value })}
      />
      <p className="text-sm text-muted">
        {unit === "seconds" && value !== undefined && texts.thatIs(valueWords(value, unit))}{" "}
        {texts.theDefault(valueWords(default_value, unit))}
      </p>
    </FormDialog>
  );
}

/** The schema, with words for people where it has none. */
function inputSchema({ schema, unit }: Schemas["Setting"]): JsonSchema {
  const given = schema as JsonSchema;
  const allowed = allowedWords(given, unit);
  const title = unit ? texts.valueIn(unit) : texts.value;
  return {
    ...given,
    title: given.type === "boolean" ? texts.yes : title,
    ...(allowed && { description: `${texts.allowed}: ${allowed}.` }),
  };
}

function ToDefault({ setting, onDone }: { setting: Schemas["Setting"]; onDone: () => void }) {
  const { key, value, default_value } = setting;
  const consents = useConsent(setting);
  const reset = useAction({
    run: (_, idempotency) =>
      api.delete("/api/settings/{key}", { path: { key }, key: idempotency }),
    touches: ["settings"],
    done: texts.isReset(key),
    onDone,
  });
  if (isSameJson(value, default_value)) return null;
  return (
    <Button kind="quiet" isBusy={reset.isBusy} onClick={() => void consents(default_value).then((isSure) => isSure && reset.start())}>
      {texts.toDefault}
    </Button>
  );
}
