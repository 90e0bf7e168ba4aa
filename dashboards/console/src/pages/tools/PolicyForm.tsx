import { FlaskConical } from "lucide-react";
import { useMemo, useState } from "react";
import { api, ApiError, apiQuery, useQuery } from "@/api";
import { useSetSearch } from "@/app";
import { texts } from "@/texts/policies";
import { askFirst, Button, Field, FormDialog, Input, useForm } from "@/ui";
import { locate, type Mistake } from "@/ui/yaml";
import { YamlInput } from "@/ui/yaml-input";
import { type Draft, TOUCHED } from "./policy";
import { definitionIn, readPolicy, writePolicy } from "./policy-text";
import { PolicyFacts } from "./PolicyFacts";
import { PolicyReport } from "./PolicyReport";
import { usePolicyTest } from "./use-policy-test";

const NAME = /^[A-Za-z0-9][\w-]{0,63}$/;
/** For a test of a policy that has no name yet. */
const UNNAMED = "draft";

/** A policy as YAML, as in the configuration file, beside a recent call's facts and above its test. */
export default function PolicyForm({ onClose, ...draft }: Draft & { onClose: () => void }) {
  const { policy } = draft;
  const setSearch = useSetSearch();
  const others = useQuery({ ...apiQuery("/api/policies"), staleTime: 0 }).data?.items ?? [];
  const [initial] = useState(() => writePolicy(draft));
  const [editedAt] = useState(policy?.updated_at);
  const [refused, setRefused] = useState<{ text: string; mistake: Mistake } | null>(null);

  /** Shows an error of the API at the field that it names, if any. Returns whether it did. */
  function place(text: string, error: unknown): boolean {
    if (!(error instanceof ApiError) || !error.field || error.field === "name") return false;
    const mistake = locate(text, error.field.replace(/^policies\.[^.]+\.?/, ""), error.detail.replace(/^Policy \S+: /, ""));
    setRefused({ text, mistake });
    return true;
  }
  function checkName(name: string): string | undefined {
    if (!NAME.test(name)) return texts.nameInvalid;
    // Saving would replace that policy.
    return !policy && others.some((it) => it.name === name) ? texts.nameTaken : undefined;
  }
  const form = useForm({
    initial: { name: policy?.name ?? "", text: initial },
    check: ({ name, text }) => ({ name: checkName(name), text: readPolicy(text).mistakes[0]?.message }),
    submit: async ({ name, text }, key) => {
      setRefused(null);
      const stored = (await api.get("/api/policies")).items.find((it) => it.name === name);
      if (stored && stored.updated_at !== editedAt) await askFirst(texts.overwrite);
      try {
        return await api.put("/api/policies/{name}", { path: { name }, body: definitionIn(text), key });
      } catch (error) {
        place(text, error);
        throw error;
      }
    },
    touches: TOUCHED,
    done: texts.saved,
    onDone: ({ name }) => {
      onClose();
      setSearch({ tab: "policies", policy: name });
    },
  });
  const { name, text } = form.values;
  const read = useMemo(() => readPolicy(text), [text]);
  const isRefused = refused?.text === text;
  const mistakes = useMemo(() => (isRefused ? [refused.mistake] : read.mistakes), [isRefused, refused, read]);
  const { test, start } = usePolicyTest(place);
  const testButton = (
    <Button
      icon={FlaskConical}
      isBusy={test?.isRunning === true && test.text === text}
      blocked={read.mistakes[0]?.message}
      onClick={() => void start(NAME.test(name) ? name : UNNAMED, text)}
    >
      {texts.test}
    </Button>
  );
  return (
    <FormDialog
      open
      wide="columns"
      onOpenChange={onClose}
      // An error that has a place is shown with its line, below the editor.
      form={isRefused ? { ...form, error: null } : form}
      title={policy ? texts.editTitle(policy.name) : texts.write}
      description={texts.editorHint}
      action={texts.save}
      aside={testButton}
    >
      <div className="grid grid-cols-1 gap-x-6 gap-y-2 lg:grid-cols-[3fr_2fr]">
        <div className="flex min-w-0 flex-col gap-3">
          {!policy && (
            <Field form={form} name="name" label={texts.name}>
              {(bind) => <Input {...bind} placeholder={texts.nameExample} />}
            </Field>
          )}
          <YamlInput
            label={texts.definition}
            height={policy ? 312 : 244}
            takesFocus={!!policy}
            initial={initial}
            text={text}
            mistakes={mistakes}
            onChange={(next) => form.set({ text: next })}
          />
        </div>
        <PolicyFacts definition={read.definition} />
      </div>
      {test && <PolicyReport key={test.number} test={test} isOutdated={test.text !== text} />}
    </FormDialog>
  );
}
