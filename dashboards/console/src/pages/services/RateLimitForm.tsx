import { api, useCan } from "@/api";
import { texts } from "@/texts/rate-limits";
import { Combobox, Field, FormDialog, NumberInput, type Option, Select, useForm } from "@/ui";
import { find } from "./BudgetForm";
import { measures, type RateLimit, roleFor, type Scope } from "./rate-limits";

const scopes = (["key", "agent", "project", "deployment", "tool_server"] as const).map((value) => ({
  value,
  label: texts.scopes[value],
}));

interface RateLimitFormProps {
  /** Omitted for a new limit. */
  limit?: RateLimit;
  all: readonly RateLimit[];
  onClose: () => void;
}

export function RateLimitForm({ limit, all, onClose }: RateLimitFormProps) {
  const can = useCan();
  const form = useForm({
    initial: { scope: limit?.scope ?? "key", scope_id: limit?.scope_id ?? null, ...ratesOf(limit) },
    check: (values) => ({
      scope_id: values.scope_id === null ? texts.nameMissing : undefined,
      requests_per_minute: problemWith(values.requests_per_minute),
      tokens_per_minute: problemWith(values.tokens_per_minute),
      calls_in_flight: problemWith(values.calls_in_flight),
    }),
    submit: (body, key) => api.put("/api/rate-limits", { body, key }),
    touches: ["rate-limits"],
    done: texts.saved,
    onDone: onClose,
  });
  const { scope } = form.values;
  // Saving replaces all limits, so the form shows those that exist.
  const choose = (scope: Scope, scope_id: string | null) =>
    form.set({ scope, scope_id, ...ratesOf(all.find((it) => it.scope_id === scope_id)) });
  const title = limit ? texts.edit(limit.name) : texts.set;
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={title} description={texts.hint} action={texts.save}>
      {!limit && (
        <div className="grid gap-4 sm:grid-cols-[140px_1fr]">
          <Field form={form} name="scope" label={texts.scope}>
            {(bind) => (
              <Select
                {...bind}
                options={scopes.filter(({ value }) => can(roleFor(value)))}
                onChange={(scope) => choose(scope, null)}
              />
            )}
          </Field>
          <Field form={form} name="scope_id" label={texts.name}>
            {(bind) => (
              <Combobox
                key={scope}
                {...bind}
                load={(words) => findSubjects(scope, words, all)}
                onChange={(id) => choose(scope, id)}
              />
            )}
          </Field>
        </div>
      )}
      {measures
        .filter(([name]) => scope !== "tool_server" || name !== "tokens_per_minute")
        .map(([name]) => (
          <Field key={name} form={form} name={name} label={texts.measures[name]}>
            {(bind) => <NumberInput {...bind} placeholder={texts.unlimited} />}
          </Field>
        ))}
    </FormDialog>
  );
}

function ratesOf(limit: RateLimit | undefined) {
  return {
    requests_per_minute: limit?.requests_per_minute ?? null,
    tokens_per_minute: limit?.tokens_per_minute ?? null,
    calls_in_flight: limit?.calls_in_flight ?? null,
  };
}

function problemWith(value: number | null): string | undefined {
  return value === null || (Number.isSafeInteger(value) && value >= 1) ? undefined : texts.invalid;
}

async function findSubjects(scope: Scope, words: string, all: readonly RateLimit[]): Promise<Option[]> {
  if (scope === "key" || scope === "agent") return find(scope, words);
  const options =
    scope === "project"
      ? (await api.get("/api/projects")).items.map(({ id, name }) => ({ value: id, label: name }))
      : all.filter((it) => it.scope === scope).map(({ scope_id, name }) => ({ value: scope_id, label: name }));
  return options.filter(({ label }) => label.toLowerCase().includes(words.trim().toLowerCase()));
}
