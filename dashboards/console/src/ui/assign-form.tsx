import { useQuery } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { api } from "@/api/client";
import { asSentence, explain } from "@/api/problem";
import { apiQuery } from "@/api/queries";
import { projectName } from "@/lib/base-path";
import { useStored } from "@/lib/stored";
import { useOpen } from "@/routing/open";
import { texts } from "@/texts/assignments";
import { bodyOf, gapsOf, noValues, repositoryIn } from "./assign";
import { Button } from "./button";
import { Callout } from "./callout";
import { Code } from "./copy";
import { FormDialog } from "./dialog";
import { Field } from "./field";
import { useForm } from "./form";
import { Input, MoneyInput, Textarea } from "./input";

const { form: words } = texts;

const PAUSE_MS = 400;
const POLL_MS = 5_000;

/** Starts an assignment, and opens its page. Without `repository`, it offers the last one used. */
export default function AssignForm({ repository, onClose }: { repository: string | undefined; onClose: () => void }) {
  const { openPage } = useOpen();
  const [last, setLast] = useStored<string>(`devart.repository.${projectName ?? ""}`, "");
  const [hasOptions, setOptions] = useState(false);
  const form = useForm({
    initial: { ...noValues, repository: repository ?? last },
    check: gapsOf,
    submit: (values, key) => api.post("/api/assignments", { body: bodyOf(values), key }),
    touches: ["issues", "tasks", "overview"],
    onDone: (assignment) => {
      onClose();
      openPage("assignment", assignment.id);
      setLast(() => assignment.repository);
    },
  });
  const hasOptionError = (["base", "budget_usd", "environment"] as const).some((name) => form.field(name).error);
  return (
    <FormDialog open wide onOpenChange={onClose} form={form} title={words.open} description={words.about} action={words.action}>
      <Field form={form} name="prompt" label={words.prompt}>
        {(bind) => <Textarea {...bind} placeholder={words.promptExample} className="min-h-28" />}
      </Field>
      <Field form={form} name="repository" label={words.repository}>
        {(bind) => <Input {...bind} placeholder={words.repositoryExample} className="font-mono" />}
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
          <Field form={form} name="environment" label={words.environment} hint={words.environmentHint} optional>
            {(bind) => <Textarea {...bind} spellCheck={false} placeholder={words.environmentExample} className="font-mono" />}
          </Field>
        </>
      ) : (
        <Button kind="quiet" size="sm" className="self-start" onClick={() => setOptions(true)}>
          {words.more}
        </Button>
      )}
      <Problems repository={repositoryIn(form.values.repository)} />
    </FormDialog>
  );
}

/** The API decides what blocks an assignment, so an outdated list never stops the form. */
function Problems({ repository }: { repository: string | null }) {
  const [settled, setSettled] = useState(repository);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(repository), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [repository]);
  const { data, error } = useQuery({
    ...apiQuery("/api/assignments/problems", { query: { repository: settled ?? "" } }),
    enabled: settled !== null,
    gcTime: 0,
    // The user runs the commands in a terminal meanwhile.
    refetchInterval: POLL_MS,
  });
  if (settled !== repository) return null;
  if (!data) return error && <p className="text-sm text-muted">{words.notChecked(explain(error))}</p>;
  if (data.length === 0) return null;
  return (
    <section aria-label={words.problems} className="flex flex-col gap-2">
      {data.map(({ problem, fix, is_blocking }) => (
        <Callout key={problem} tone={is_blocking ? "failed" : "person"} title={asSentence(problem)}>
          <Code wraps text={fix} />
        </Callout>
      ))}
    </section>
  );
}
