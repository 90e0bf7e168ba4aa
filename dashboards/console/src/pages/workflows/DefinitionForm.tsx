import { useMemo, useState } from "react";
import { api, ApiError, type Schemas } from "@/api";
import { useOpen } from "@/app";
import { texts } from "@/texts/workflows";
import { FormDialog, saveOrAsk, useForm } from "@/ui";
import { locate, type Mistake } from "@/ui/yaml";
import { YamlInput } from "@/ui/yaml-input";
import { readDefinition, writeDefinition } from "./definition";

interface DefinitionFormProps {
  /** The version to begin with. */
  workflow?: Schemas["Workflow"];
  onClose: () => void;
}

/** A workflow, or the next version of one, as YAML or JSON. */
export function DefinitionForm({ workflow, onClose }: DefinitionFormProps) {
  const { open } = useOpen();
  const [initial] = useState(() => (workflow ? writeDefinition(workflow.definition as object) : texts.example));
  const [refused, setRefused] = useState<Mistake | null>(null);
  const form = useForm({
    initial: { text: initial },
    check: ({ text }) => ({ text: readDefinition(text).mistakes[0]?.message }),
    submit: async ({ text }, key) => {
      const body = readDefinition(text).definition as Schemas["NewWorkflow"];
      try {
        const save = (overwrite: boolean) => api.post("/api/workflows", { query: { overwrite, based_on: workflow?.id }, body, key });
        return await saveOrAsk(save, texts.overwrite);
      } catch (error) {
        if (error instanceof ApiError && error.field) setRefused(locate(text, error.field, error.detail));
        throw error;
      }
    },
    touches: ["workflows"],
    done: texts.created,
    onDone: (created) => {
      onClose();
      open("workflow", created.id);
    },
  });
  const { text } = form.values;
  const mistakes = useMemo(() => (refused ? [refused] : readDefinition(text).mistakes), [refused, text]);
  return (
    <FormDialog
      open
      wide
      onOpenChange={onClose}
      // An error that has a place is shown with its line, below the editor.
      form={refused ? { ...form, error: null } : form}
      title={workflow ? texts.editTitle(workflow.name) : texts.createTitle}
      description={workflow ? texts.editHint : texts.createHint}
      action={workflow ? texts.save : texts.create}
    >
      <YamlInput
        label={texts.definition}
        height="min(50vh, 440px)"
        initial={initial}
        text={text}
        mistakes={mistakes}
        onChange={(next) => {
          setRefused(null);
          form.set({ text: next });
        }}
      />
    </FormDialog>
  );
}
