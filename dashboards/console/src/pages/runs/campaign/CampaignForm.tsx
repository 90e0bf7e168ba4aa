import { useRef } from "react";
import { useOpen } from "@/app";
import { texts as assignments } from "@/texts/assignments";
import { texts } from "@/texts/campaigns";
import { Field, FormDialog, Input, MoneyInput, NumberInput, Textarea, useForm } from "@/ui";
import { gapsOf, noCampaign, startCampaign } from "./new-campaign";

const { create: words, revise } = texts;
const { form: fields } = assignments;

/** Starts a campaign, and opens its page. */
export function CampaignForm({ onClose }: { onClose: () => void }) {
  const { openPage } = useOpen();
  const stored = useRef<string>(undefined);
  const form = useForm({
    initial: noCampaign,
    check: gapsOf,
    submit: (values, key) => startCampaign(values, key, stored),
    touches: ["campaigns", "workflows", "workflow-runs", "tasks", "overview"],
    onDone: (name) => {
      onClose();
      openPage("campaign", name);
    },
  });
  return (
    <FormDialog open wide="columns" onOpenChange={onClose} form={form} title={words.open} description={words.about} action={words.action}>
      <div className="grid items-start gap-4 md:grid-cols-2">
        <div className="flex flex-col gap-4">
          <Field form={form} name="name" label={texts.name}>
            {(bind) => <Input {...bind} placeholder={words.nameExample} />}
          </Field>
          <div className="grid gap-4 sm:grid-cols-2">
            <Field form={form} name="match" label={texts.repositories} hint={words.matchHint}>
              {(bind) => <Input {...bind} placeholder={words.matchExample} className="font-mono" />}
            </Field>
            <Field form={form} name="except" label={words.except} optional>
              {(bind) => <Input {...bind} className="font-mono" />}
            </Field>
          </div>
          <Field form={form} name="prompt" label={fields.prompt}>
            {(bind) => <Textarea {...bind} placeholder={fields.promptExample} />}
          </Field>
          <Field form={form} name="script" label={fields.script} hint={fields.scriptHint} optional>
            {(bind) => <Textarea {...bind} spellCheck={false} placeholder={fields.scriptExample} className="font-mono" />}
          </Field>
          <Field form={form} name="goal" label={fields.goal} hint={fields.goalHint} optional>
            {(bind) => <Input {...bind} placeholder={fields.goalExample} className="font-mono" />}
          </Field>
          <Field form={form} name="only_if" label={fields.onlyIf} hint={fields.onlyIfHint} optional>
            {(bind) => <Input {...bind} placeholder={fields.onlyIfExample} className="font-mono" />}
          </Field>
        </div>
        <div className="flex flex-col gap-4">
          <Field form={form} name="pr_title" label={revise.prTitle} optional>
            {(bind) => <Input {...bind} spellCheck />}
          </Field>
          <Field form={form} name="pr_body" label={revise.prBody} optional>
            {(bind) => <Textarea {...bind} />}
          </Field>
          <div className="grid gap-4 sm:grid-cols-2">
            <Field form={form} name="labels" label={revise.labels} hint={revise.listHint} optional>
              {(bind) => <Input {...bind} />}
            </Field>
            <Field form={form} name="reviewers" label={revise.reviewers} hint={revise.listHint} optional>
              {(bind) => <Input {...bind} />}
            </Field>
            <Field form={form} name="budget_usd" label={fields.budget} hint={words.budgetHint} optional>
              {(bind) => <MoneyInput {...bind} />}
            </Field>
            <Field form={form} name="max_parallel" label={revise.maxOpen}>
              {(bind) => <NumberInput {...bind} />}
            </Field>
          </div>
        </div>
      </div>
    </FormDialog>
  );
}
