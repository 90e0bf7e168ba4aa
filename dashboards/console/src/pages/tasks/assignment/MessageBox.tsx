import { api, useCan } from "@/api";
import { useOpen } from "@/app";
import { texts } from "@/texts/assignments";
import { texts as proposals } from "@/texts/proposals";
import { Button, Callout, Field, Textarea, useForm } from "@/ui";
import { useLineComments } from "@/ui/line-comments";
import { type Assignment, effectOfMessage, turnWithDiff } from "./assignment";

/** Continues an assignment, with the user's line comments. A half-written message stays, even if it ends meanwhile. */
export function MessageBox({ assignment }: { assignment: Assignment }) {
  const { id, can_continue } = assignment;
  const { openPage } = useOpen();
  const mayAssign = useCan()("supervisor");
  const proposalId = turnWithDiff(assignment)?.proposal_id ?? null;
  const [comments, updateComments] = useLineComments(proposalId);
  const form = useForm<{ message: string }, Assignment>({
    initial: { message: "" },
    check: ({ message }) => ({ message: message.trim() ? undefined : texts.messageMissing }),
    submit: async ({ message }, key) => {
      const parts = [message.trim()];
      if (proposalId && comments.length > 0) {
        const [{ files }, { noteOf }] = await Promise.all([api.get("/api/proposals/{id}", { path: { id: proposalId } }), import("@/ui/review")]);
        parts.push(noteOf(files ?? [], comments));
      }
      return api.post("/api/assignments/{id}/messages", { path: { id }, body: { message: parts.join("\n\n") }, key });
    },
    touches: ["assignments", "issues", "tasks", "inbox"],
    onDone: (next) => {
      form.reset();
      updateComments(() => null);
      if (next.id !== id) openPage("assignment", next.id);
    },
  });
  if (!mayAssign || (!can_continue && !form.isChanged)) return null;
  const hint = [texts.hints[effectOfMessage(assignment)], comments.length > 0 && proposals.sentWithMessage(comments.length)];
  return (
    <div className="mt-1 flex flex-col gap-2">
      {form.error && <Callout tone="failed" title={form.error} />}
      <Field form={form} name="message" label={texts.message} hint={hint.filter(Boolean).join(" ")}>
        {(bind) => (
          <Textarea
            {...bind}
            readOnly={form.isBusy}
            onKeyDown={({ key, ctrlKey, metaKey }) => key === "Enter" && (ctrlKey || metaKey) && can_continue && void form.submit()}
          />
        )}
      </Field>
      <Button className="self-start" keys="mod+enter" isBusy={form.isBusy} blocked={!can_continue && texts.hints.ended} onClick={form.submit}>
        {texts.send}
      </Button>
    </div>
  );
}
