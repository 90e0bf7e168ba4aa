import { api, type Schemas } from "@/api";
import { texts } from "@/texts/tools";
import { askFirst, Field, FormDialog, Input, Select, useForm } from "@/ui";

/** With an id, it is an edit of that rule. */
export type NewRule = Schemas["NewToolRule"] & { id?: string };

export const NEW_RULE: NewRule = { pattern: "", action: "ask" };

const actions = (["allow", "ask", "deny"] as const).map((value) => ({ value, label: texts.actions[value] }));

/** Adds a rule, or changes the one with the same pattern. An edited rule is replaced. */
export function RuleForm({ initial, onClose }: { initial: NewRule; onClose: () => void }) {
  const form = useForm({
    initial,
    check: ({ pattern }) => ({ pattern: pattern.trim() === "" ? texts.patternMissing : undefined }),
    submit: async ({ pattern, action }, key) => {
      const body = { pattern: pattern.trim(), action };
      const others = body.pattern === initial.pattern ? [] : (await api.get("/api/tools")).rules;
      const old = others.find((it) => it.pattern === body.pattern && it.action !== action);
      if (old) await askFirst(texts.overwriteRule(old.pattern, texts.actions[old.action]));
      const saved = await api.put("/api/tool-rules", { body, key });
      // In this order, no call finds both rules missing.
      if (initial.id && initial.id !== saved.id) await api.delete("/api/tool-rules/{id}", { path: { id: initial.id } });
    },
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
