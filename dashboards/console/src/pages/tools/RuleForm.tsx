import { api, type Schemas } from "@/api";
import { texts } from "@/texts/tools";
import { Field, FormDialog, Input, Select, useForm } from "@/ui";

export type NewRule = Schemas["NewToolRule"];

export const NEW_RULE: NewRule = { pattern: "", action: "ask" };

const actions = (["allow", "ask", "deny"] as const).map((value) => ({ value, label: texts.actions[value] }));

/** Adds a rule, or changes the one with the same pattern. */
export function RuleForm({ initial, onClose }: { initial: NewRule; onClose: () => void }) {
  const form = useForm({
    initial,
    check: ({ pattern }) => ({ pattern: pattern.trim() === "" ? texts.patternMissing : undefined }),
    submit: ({ pattern, action }, key) => api.put("/api/tool-rules", { body: { pattern: pattern.trim(), action }, key }),
    touches: ["tools"],
    done: texts.ruleSet,
    onDone: onClose,
  });
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={texts.setRule} action={texts.setRule}>
      <Field form={form} name="pattern" label={texts.pattern} hint={texts.patternHint}>
        {(bind) => <Input {...bind} autoFocus placeholder={texts.patternExample} className="font-mono" />}
      </Field>
      <Field form={form} name="action" label={texts.action} hint={texts.actionHints[form.values.action]}>
        {(bind) => <Select {...bind} options={actions} />}
      </Field>
    </FormDialog>
  );
}
