import { Pencil } from "lucide-react";
import { useState } from "react";
import { api, changesOf, refetch, type Schemas } from "@/api";
import { useCommands } from "@/app";
import { texts } from "@/texts/proposals";
import { Button, Field, FormDialog, Input, Textarea, useForm } from "@/ui";

/** Edits the texts of a proposal, and opens the approval that replaces the current one. */
export function EditProposal({ proposal, onEdited }: { proposal: Schemas["Proposal"]; onEdited: (approvalId: string) => void }) {
  const { id, digest, body, reply, commit_message } = proposal;
  const [isOpen, setOpen] = useState(false);
  const initial = { title: proposal.pull_request_title ?? proposal.title, body, reply: reply ?? "", commit_message: commit_message ?? "" };
  const form = useForm({
    initial,
    touches: [],
    submit: async (values, key) => {
      const changes = changesOf(initial, values);
      if (Object.keys(changes).length === 0) return;
      const edited = await api.patch("/api/proposals/{id}", { path: { id }, body: { digest, ...changes }, key });
      await refetch(["inbox", "assignments", "campaigns"]);
      if (edited.approval_id) onEdited(edited.approval_id);
    },
    onDone: () => setOpen(false),
  });
  const open = () => {
    form.reset();
    setOpen(true);
  };
  useCommands([{ title: texts.editTitle, run: open }]);
  return (
    <>
      <Button size="sm" icon={Pencil} onClick={open}>
        <span className="max-sm:sr-only">{texts.edit}</span>
      </Button>
      <FormDialog wide open={isOpen} onOpenChange={setOpen} title={texts.editTitle} description={texts.editHint} form={form} action={texts.save}>
        <Field form={form} name="title" label={texts.titleLabel}>
          {(bind) => <Input {...bind} />}
        </Field>
        <Field form={form} name="body" label={texts.summary}>
          {(bind) => <Textarea {...bind} />}
        </Field>
        {/* A reply that equals the summary follows its edits. */}
        {reply && reply !== body && (
          <Field form={form} name="reply" label={texts.reply} hint={texts.replyHint}>
            {(bind) => <Textarea {...bind} />}
          </Field>
        )}
        {commit_message && (
          <Field form={form} name="commit_message" label={texts.commitMessage}>
            {(bind) => <Textarea {...bind} className="font-mono" />}
          </Field>
        )}
      </FormDialog>
    </>
  );
}
