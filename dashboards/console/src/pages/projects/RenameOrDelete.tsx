import { useState } from "react";
import { api } from "@/api";
import { inProject } from "@/lib/base-path";
import { texts } from "@/texts/projects";
import { Button, Field, FormDialog, Input, useAction, useConfirm, useForm } from "@/ui";

/** Both requests act in `default`, because the current project's name ends with them. */
const project = "default";

export function RenameOrDelete({ name }: { name: string }) {
  const confirm = useConfirm();
  const [isRenaming, setRenaming] = useState(false);
  const remove = useAction({
    run: (_, key) => api.delete("/api/projects/{name}", { path: { name }, project, key }),
    touches: [],
    onDone: () => location.replace(inProject(project, "/projects")),
  });
  const ask = async () => {
    if (await confirm({ title: texts.deleteTitle(name), body: texts.deleteBody, action: texts.deleteProject, name })) remove.start();
  };
  return (
    <>
      <Button size="sm" needs="installation" onClick={() => setRenaming(true)}>
        {texts.rename}
      </Button>
      <Button size="sm" needs="installation" isBusy={remove.isBusy} onClick={() => void ask()}>
        {texts.delete}
      </Button>
      {isRenaming && <RenameForm name={name} onClose={() => setRenaming(false)} />}
    </>
  );
}

function RenameForm({ name, onClose }: { name: string; onClose: () => void }) {
  const form = useForm({
    initial: { name },
    submit: (values, key) => api.put("/api/projects/{name}", { path: { name }, body: { name: values.name.trim() }, project, key }),
    touches: [],
    onDone: (renamed) => location.replace(inProject(renamed.name, "/projects")),
  });
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={texts.renameTitle(name)} description={texts.renameBody} action={texts.rename}>
      <Field form={form} name="name" label={texts.newName} hint={texts.nameHint}>
        {(bind) => <Input {...bind} autoFocus maxLength={40} />}
      </Field>
    </FormDialog>
  );
}
