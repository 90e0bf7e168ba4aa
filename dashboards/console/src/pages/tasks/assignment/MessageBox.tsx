import { api, useCan } from "@/api";
import { useOpen } from "@/app";
import { texts } from "@/texts/assignments";
import { Button, Callout, Field, Textarea, useForm } from "@/ui";
import { type Assignment, effectOfMessage } from "./assignment";

/** Continues an assignment. A half-written message stays, even if the assignment ends meanwhile. */
export function MessageBox({ assignment }: { assignment: Assignment }) {
  const { id, can_continue } = assignment;
  const { openPage } = useOpen();
  const mayAssign = useCan()("supervisor");
  const form = useForm<{ message: string }, Assignment>({
    initial: { message: "" },
    check: ({ message }) => ({ message: message.trim() ? undefined : texts.messageMissing }),
    submit: ({ message }, key) => api.post("/api/assignments/{id}/messages", { path: { id }, body: { message: message.trim() }, key }),
    touches: ["assignments", "issues", "tasks", "inbox"],
    onDone: (next) => {
      form.reset();
      if (next.id !== id) openPage("assignment", next.id);
    },
  });
  if (!mayAssign || (!can_continue && !form.isChanged)) return null;
  return (
    <div className="mt-1 flex flex-col gap-2">
      {form.error && <Callout tone="failed" title={form.error} />}
      <Field form={form} name="message" label={texts.message} hint={texts.hints[effectOfMessage(assignment)]}>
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
