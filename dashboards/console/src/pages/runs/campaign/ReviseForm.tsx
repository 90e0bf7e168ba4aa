import { useState } from "react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { texts as assignments } from "@/texts/assignments";
import { texts } from "@/texts/campaigns";
import { Async, Dialog, Field, FormDialog, Input, NumberInput, Textarea, toast, useForm } from "@/ui";
import { currentOf, gapsOf, type Revision, revisionOf } from "./revision";

const { revise: words } = texts;
const { form: fields } = assignments;

interface ReviseProps {
  name: string;
  onClose: () => void;
}

/** Changes a campaign's instructions, which the newest version of its workflow has. */
export function ReviseForm({ name, onClose }: ReviseProps) {
  const query = useQuery({ ...apiQuery("/api/workflows", { query: { name, limit: Infinity } }), staleTime: 0, gcTime: 0 });
  if (!query.data) {
    return (
      <Dialog open wide="columns" onOpenChange={onClose} title={words.title(name)}>
        <Async query={query}>{() => null}</Async>
      </Dialog>
    );
  }
  const [newest] = query.data.items.toSorted((one, other) => other.version - one.version);
  return <Fields name={name} onClose={onClose} current={currentOf(newest?.definition as Schemas["NewWorkflow"] | undefined)} />;
}

function Fields({ name, onClose, current }: ReviseProps & { current: Revision }) {
  const [before] = useState(current);
  const form = useForm({
    initial: before,
    check: (values) => gapsOf(before, values),
    submit: (values, key) => api.post("/api/campaigns/{name}/revisions", { path: { name }, body: revisionOf(before, values), key }),
    touches: ["campaigns", "assignments", "workflows"],
    onDone: ({ message }) => {
      toast({ title: message, kind: "done" });
      onClose();
    },
  });
  const line = (field: "goal" | "only_if" | "pr_title" | "labels" | "reviewers", label: string, hint?: string) => (
    <Field form={form} name={field} label={label} hint={hint}>
      {(bind) => <Input {...bind} spellCheck={field === "pr_title"} className={field === "goal" || field === "only_if" ? "font-mono" : ""} />}
    </Field>
  );
  const lines = (field: "prompt" | "note" | "script" | "environment" | "pr_body", label: string, hint?: string) => {
    const isCode = field === "script" || field === "environment";
    return (
      <Field form={form} name={field} label={label} hint={hint}>
        {(bind) => <Textarea {...bind} spellCheck={!isCode} className={isCode ? "font-mono" : ""} />}
      </Field>
    );
  };
  return (
    <FormDialog open wide="columns" onOpenChange={onClose} form={form} title={words.title(name)} description={words.about} action={words.action}>
      <div className="grid items-start gap-4 md:grid-cols-2">
        {lines("prompt", fields.prompt)}
        {lines("note", words.note, words.noteHint)}
        {lines("script", fields.script)}
        {lines("environment", fields.environment, words.environmentHint)}
        {line("goal", fields.goal)}
        {line("only_if", fields.onlyIf)}
        <div className="flex flex-col gap-4">
          {line("pr_title", words.prTitle)}
          {lines("pr_body", words.prBody)}
        </div>
        <div className="flex flex-col gap-4">
          <div className="grid grid-cols-2 gap-4">
            {line("labels", words.labels, words.listHint)}
            {line("reviewers", words.reviewers, words.listHint)}
          </div>
          <Field form={form} name="max_open" label={words.maxOpen}>
            {(bind) => <NumberInput {...bind} />}
          </Field>
        </div>
      </div>
    </FormDialog>
  );
}
