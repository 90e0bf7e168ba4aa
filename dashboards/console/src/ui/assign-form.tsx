import { useQuery } from "@tanstack/react-query";
import { useId, useState } from "react";
import { api } from "@/api/client";
import { ApiError } from "@/api/problem";
import { apiQuery, queryClient } from "@/api/queries";
import type { Schemas } from "@/api/types";
import { projectName } from "@/lib/base-path";
import { useStored } from "@/lib/stored";
import { useOpen } from "@/routing/open";
import { texts } from "@/texts/assignments";
import { bodyOf, gapsOf, noValues, repositoryIn } from "./assign";
import { AssignProblems } from "./assign-problems";
import { Button } from "./button";
import { FormDialog } from "./form-dialog";
import { Field } from "./field";
import { useForm } from "./form";
import { Input, MoneyInput, Textarea } from "./input";

const { form: words } = texts;

/** Starts an assignment, and opens its page. Without `repository`, it offers the last one used. */
export default function AssignForm({ repository, onClose }: { repository: string | undefined; onClose: () => void }) {
  const { openPage } = useOpen();
  const [last, setLast] = useStored<string>(`devart.repository.${projectName ?? ""}`, "");
  const [hasOptions, setOptions] = useState(false);
  const listId = useId();
  const known = useQuery(apiQuery("/api/repositories")).data?.items.filter((it) => it.is_assignable);
  const form = useForm({
    initial: { ...noValues, repository: repository ?? last },
    check: gapsOf,
    submit: async (values, key) => {
      const files = await Promise.all(values.files.map((it, at) => upload(it, `${key}-${at}`)));
      const body = bodyOf({ ...values, repository: await nameOf(values.repository.trim()) });
      return assign({ ...body, ...(files.length > 0 && { files }) }, key);
    },
    touches: ["issues", "tasks", "overview"],
    onDone: (assignment) => {
      onClose();
      openPage("assignment", assignment.id);
      setLast(() => assignment.repository);
    },
  });
  const hasOptionError = (["base", "budget_usd", "environment", "script", "only_if", "files"] as const).some((name) => form.field(name).error);
  return (
    <FormDialog open wide onOpenChange={onClose} form={form} title={words.open} description={words.about} action={words.action}>
      <Field form={form} name="prompt" label={words.prompt}>
        {(bind) => <Textarea {...bind} placeholder={words.promptExample} className="min-h-28" />}
      </Field>
      <Field form={form} name="repository" label={words.repository}>
        {(bind) => <Input {...bind} list={listId} placeholder={words.repositoryExample} className="font-mono" />}
      </Field>
      <datalist id={listId}>
        {known?.map((it) => <option key={it.name} value={it.name} />)}
      </datalist>
      <Field form={form} name="goal" label={words.goal} hint={words.goalHint} optional>
        {(bind) => <Input {...bind} spellCheck={false} placeholder={words.goalExample} className="font-mono" />}
      </Field>
      {hasOptions || hasOptionError ? (
        <>
          <div className="grid gap-4 sm:grid-cols-2">
            <Field form={form} name="base" label={words.base} hint={words.baseHint} optional>
              {(bind) => <Input {...bind} autoFocus className="font-mono" />}
            </Field>
            <Field form={form} name="budget_usd" label={words.budget} hint={words.budgetHint} optional>
              {(bind) => <MoneyInput {...bind} />}
            </Field>
          </div>
          <Field form={form} name="script" label={words.script} hint={words.scriptHint} optional>
            {(bind) => <Textarea {...bind} spellCheck={false} placeholder={words.scriptExample} className="font-mono" />}
          </Field>
          <Field form={form} name="only_if" label={words.onlyIf} hint={words.onlyIfHint} optional>
            {(bind) => <Input {...bind} spellCheck={false} placeholder={words.onlyIfExample} className="font-mono" />}
          </Field>
          <Field form={form} name="files" label={words.files} hint={words.filesHint} optional>
            {({ id, name, onChange, "aria-describedby": note }) => (
              <input
                id={id}
                name={name}
                type="file"
                multiple
                aria-describedby={note}
                onChange={(event) => onChange([...(event.target.files ?? [])])}
                className="rounded text-sm text-muted file:mr-3 file:h-8 file:rounded file:border file:bg-surface file:px-3 file:text-ink"
              />
            )}
          </Field>
          <Field form={form} name="environment" label={words.environment} hint={words.environmentHint} optional>
            {(bind) => <Textarea {...bind} spellCheck={false} placeholder={words.environmentExample} className="font-mono" />}
          </Field>
        </>
      ) : (
        <Button kind="quiet" size="sm" className="self-start" onClick={() => setOptions(true)}>
          {words.more}
        </Button>
      )}
      <AssignProblems repository={repositoryIn(form.values.repository)} />
    </FormDialog>
  );
}

/** A second submission of the same values must name the same ids, or its idempotency key would be refused. */
const uploads = new Map<string, string>();

async function upload(file: File, key: string): Promise<string> {
  const id = uploads.get(key) ?? (await api.upload(file)).id;
  uploads.set(key, id);
  return id;
}

/** An address on another host never stands for GitHub's repository of the same name. */
async function nameOf(text: string): Promise<string> {
  if (!text.includes(":")) return text;
  const { name } = await api.get("/api/repositories/at", { query: { location: text } });
  if (name === null) throw new ApiError(422, { detail: words.repositoryUnknown, field: "repository" });
  return name;
}

/** The API's error for a missing setup repeats the form's list, so the form refers to that. */
async function assign(body: Schemas["NewAssignment"], key: string) {
  try {
    return await api.post("/api/assignments", { body, key });
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 409) throw error;
    const query = apiQuery("/api/assignments/problems", { query: { repository: body.repository } });
    const problems = await queryClient.query({ ...query, staleTime: 0 }).catch(() => []);
    throw problems.some((it) => it.is_blocking) ? new ApiError(409, { detail: words.blocked, field: "repository" }) : error;
  }
}
