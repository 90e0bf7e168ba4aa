import { api, type Schemas } from "@/api";
import { texts } from "@/texts/erasure";
import { Checkbox, Field, FormDialog, Input, Select, useConfirm, useForm } from "@/ui";

export type Kind = keyof typeof texts.kinds;

export const kinds = Object.keys(texts.kinds) as Kind[];
const options = kinds.map((value) => ({ value, label: texts.kinds[value].label }));

/** Asks for a subject, shows what would be erased, and erases it once that is confirmed. */
export function EraseForm({ kind, subject, onClose }: { kind: Kind; subject: string; onClose: () => void }) {
  const confirm = useConfirm();
  const form = useForm({
    initial: { kind, subject, keepTags: false },
    submit: async (values, key) => {
      const body = { [values.kind]: values.subject.trim(), keep_tags: values.keepTags };
      const preview = await api.post("/api/erasures/preview", { body });
      const name = values.subject.trim();
      const question =
        preview.is_complete && isNothing(preview.counts)
          ? { title: texts.noMatch(name), body: describeNothing(preview), action: texts.eraseAnyway, name }
          : { title: texts.confirm(name), body: describe(preview), action: texts.confirmAction, name };
      return (await confirm(question)) && api.post("/api/erasures", { body, key });
    },
    touches: ["erasures"],
    onDone: (erasure) => erasure && onClose(),
  });
  const chosen = texts.kinds[form.values.kind];
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={texts.erase} action={texts.preview}>
      <Field form={form} name="kind" label={texts.kind}>
        {(bind) => <Select {...bind} options={options} />}
      </Field>
      <Field form={form} name="subject" label={chosen.field} hint={chosen.hint}>
        {(bind) => <Input {...bind} autoFocus maxLength={500} />}
      </Field>
      <Checkbox label={texts.keepTags} value={form.values.keepTags} onChange={(keepTags) => form.set({ keepTags })} />
    </FormDialog>
  );
}

export const isNothing = (counts: Schemas["ErasureCounts"]) => !Object.values(counts).some(Boolean);

function describeNothing({ project, suggestions, other_projects }: Schemas["ErasurePreview"]): string {
  const elsewhere = other_projects.length > 0 ? [texts.elsewhere(other_projects)] : [];
  return [texts.foundNothing(project), ...suggestions, ...elsewhere, texts.leftovers].join(" ");
}

function describe(preview: Schemas["ErasurePreview"]): string {
  const sentences = [
    texts.found(texts.counts(preview.counts), preview.project),
    !preview.is_complete && texts.stoppedEarly,
    preview.open_tasks > 0 && texts.open(preview.open_tasks),
    preview.other_projects.length > 0 && texts.elsewhere(preview.other_projects),
    texts.permanent,
  ];
  return sentences.filter(Boolean).join(" ");
}
