import { useMemo } from "react";
import { api } from "@/api";
import { useNames } from "@/app";
import { texts } from "@/texts/settings";
import { askFirst, Checkbox, Combobox, Field, FormDialog, Input, MoneyInput, Select, useForm } from "@/ui";
import { loadWorkflows } from "@/ui/workflow-input";
import { bodyOf, gapsOf, isWork, type Rule, valuesOf, withEvent } from "./rule";

const { rules: words } = texts;

const kinds = (["workflow", "task"] as const).map((value) => ({ value, label: words.kinds[value] }));
const priorities = (["CRITICAL", "HIGH", "MEDIUM", "LOW"] as const).map((value) => ({
  value,
  label: words.priorities[value],
}));
const noOptions: { value: string; label: string }[] = [];

interface RuleFormProps {
  /** The one that is edited. */
  rule: Rule | null;
  onClose: () => void;
}

/** Says what pull requests, or other events, of some repositories become. */
export function RuleForm({ rule, onClose }: RuleFormProps) {
  const form = useForm({
    initial: valuesOf(rule),
    check: gapsOf,
    submit: async (values, key) => {
      const body = bodyOf(values);
      const others = rule ? [] : (await api.get("/api/github/rules", { query: { limit: Infinity } })).items;
      const isTaken = others.some((it) => it.event === body.event && it.repository.toLowerCase() === body.repository.toLowerCase());
      if (isTaken) await askFirst(words.overwrite);
      return api.post("/api/github/rules", { body, key });
    },
    touches: ["github"],
    done: words.saved,
    onDone: onClose,
  });
  const capabilities = useNames("capability");
  const options = useMemo(
    () => [...capabilities].map(([value, label]) => ({ value, label })),
    [capabilities],
  );
  type Flag = "isTrusted" | "needs_approval" | "checkout" | "ready" | "assignable" | "mergeable" | "allows_workflows";
  const flag = (name: Flag, label: string, hint: string) => (
    <div className="flex flex-col gap-1">
      <Checkbox label={label} value={form.values[name]} onChange={(value) => form.set({ [name]: value })} />
      <p className="text-xs text-muted">{hint}</p>
    </div>
  );
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={rule ? words.edit : words.add}
      action={rule ? words.save : words.add}
    >
      <Field form={form} name="repository" label={words.repository} hint={words.repositoryHint}>
        {(bind) => (
          // Another name is another rule.
          <Input {...bind} disabled={rule !== null} maxLength={200} className="font-mono" />
        )}
      </Field>
      <Field form={form} name="event" label={words.event} hint={words.eventHint}>
        {(bind) => (
          <Input
            {...bind}
            onChange={(event) => form.set(withEvent(form.values, event))}
            disabled={rule !== null}
            maxLength={200}
            className="font-mono"
          />
        )}
      </Field>
      {isWork(form.values) ? (
        <>
          <Field form={form} name="label" label={words.label} hint={words.labelHint}>
            {(bind) => <Input {...bind} maxLength={50} />}
          </Field>
          <Field form={form} name="budget_usd" label={words.budget} optional>
            {(bind) => <MoneyInput {...bind} />}
          </Field>
          <Field form={form} name="base" label={words.base} hint={words.baseHint} optional>
            {(bind) => <Input {...bind} className="font-mono" />}
          </Field>
          <Field form={form} name="branch_prefix" label={words.prefix} hint={words.prefixHint} optional>
            {(bind) => <Input {...bind} className="font-mono" />}
          </Field>
          <Field form={form} name="submodules" label={words.submodules} hint={words.submodulesHint} optional>
            {(bind) => <Combobox {...bind} many free options={noOptions} placeholder="" />}
          </Field>
        </>
      ) : (
        <Field form={form} name="becomes" label={words.becomes}>
          {(bind) => <Select {...bind} options={kinds} />}
        </Field>
      )}
      {form.values.becomes === "workflow" ? (
        <Field
          form={form}
          name="workflow"
          label={words.workflow}
          hint={words.workflowHint(form.values.event === "pull_request" ? "pull_request" : "event")}
        >
          {(bind) => <Combobox {...bind} load={loadWorkflows} />}
        </Field>
      ) : (
        <Field form={form} name="required_capabilities" label={words.capabilities}>
          {(bind) => <Combobox {...bind} many free options={options} placeholder="" />}
        </Field>
      )}
      <Field
        form={form}
        name="priority"
        label={words.priority}
        hint={form.values.becomes === "workflow" ? words.priorityHint : undefined}
      >
        {(bind) => <Select {...bind} options={priorities} />}
      </Field>
      {isWork(form.values) ? flag("needs_approval", words.approval, words.approvalHint) : flag("isTrusted", words.trust, words.trustHint)}
      {isWork(form.values) && flag("assignable", words.assignable, words.assignableHint)}
      {isWork(form.values) && flag("mergeable", words.mergeable, words.mergeableHint)}
      {isWork(form.values) && flag("allows_workflows", words.workflows, words.workflowsHint)}
      {isWork(form.values) && flag("ready", words.ready, words.readyHint)}
      {form.values.event.trim() === "pull_request" && flag("checkout", words.checkout, words.checkoutHint)}
    </FormDialog>
  );
}
