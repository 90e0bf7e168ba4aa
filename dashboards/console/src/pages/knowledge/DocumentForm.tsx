import { useState } from "react";
import { api, changesOf } from "@/api";
import { texts } from "@/texts/knowledge";
import { Checkbox, Field, FormDialog, Input, saveOrAsk, Textarea, useForm } from "@/ui";
import { type DocumentText, MOST_BYTES } from "./document";

interface DocumentFormProps {
  /** Left out: a new one. */
  document?: DocumentText;
  onClose: () => void;
}

export function DocumentForm({ document, onClose }: DocumentFormProps) {
  const [initial] = useState(() => valuesOf(document));
  const form = useForm({
    initial,
    check: ({ title, content }) => ({
      title: title.trim() === "" ? texts.nameMissing : undefined,
      content: contentProblem(content),
    }),
    submit: async (values, key) => {
      const wanted = bodyOf(values);
      if (!document) return saveOrAsk((overwrite) => api.post("/api/knowledge", { body: { ...wanted, overwrite }, key }), texts.overwrite);
      // A document is replaced as a whole: what was not changed here goes as others have it by now.
      const now = await api.get("/api/knowledge/{id}", { path: { id: document.id } });
      if (![initial.content, wanted.content].includes(now.content) && wanted.content !== initial.content) {
        throw new Error(texts.changedMeanwhile);
      }
      const { title, content, source, trust, metadata } = now;
      const body = { title, content, source, trust, metadata, ...changesOf(bodyOf(initial), wanted), replaces: document.id };
      return api.post("/api/knowledge", { body, key });
    },
    touches: ["knowledge"],
    done: texts.saved,
    onDone: onClose,
  });
  return (
    <FormDialog
      wide
      open
      onOpenChange={onClose}
      form={form}
      title={document ? texts.editTitle(document.title) : texts.add}
      action={document ? texts.save : texts.add}
    >
      <Field form={form} name="title" label={texts.name}>
        {(bind) => <Input {...bind} autoFocus maxLength={500} />}
      </Field>
      {!document && (
        <Field form={form} name="source" label={texts.source} hint={texts.sourceHint} optional>
          {(bind) => <Input {...bind} />}
        </Field>
      )}
      <Field form={form} name="content" label={texts.content} hint={texts.contentHint}>
        {(bind) => <Textarea {...bind} rows={12} className="font-mono text-xs leading-5" />}
      </Field>
      <div>
        <Checkbox
          label={texts.external}
          value={form.values.isExternal}
          onChange={(isExternal) => form.set({ isExternal })}
        />
        <p className="text-xs text-muted">{texts.externalHint}</p>
      </div>
    </FormDialog>
  );
}

function valuesOf(document: DocumentText | undefined) {
  return {
    title: document?.title ?? "",
    source: document?.source ?? "",
    content: document?.content ?? "",
    isExternal: document?.trust === "external",
  };
}

function bodyOf({ title, source, content, isExternal }: ReturnType<typeof valuesOf>) {
  const trust: DocumentText["trust"] = isExternal ? "external" : "internal";
  return { title: title.trim(), content, source: source.trim() || null, trust };
}

function contentProblem(content: string): string | undefined {
  if (content.trim() === "") return texts.contentMissing;
  return new Blob([content]).size > MOST_BYTES ? texts.tooLong : undefined;
}
