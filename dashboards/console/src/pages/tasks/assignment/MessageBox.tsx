import { useRef } from "react";
import { api, apiQuery, queryClient, useCan } from "@/api";
import { isSendKey, useOpen, usePlace } from "@/app";
import { texts } from "@/texts/assignments";
import { texts as proposals } from "@/texts/proposals";
import { Button, Callout, Field, Textarea, useForm, useUnsaved } from "@/ui";
import { useLacksPrompt } from "@/ui/lacks-prompt";
import { useLineComments } from "@/ui/line-comments";
import { hasSeenDiff } from "@/ui/seen-diffs";
import { type Assignment, effectOfMessage, turnWithDiff, waitingProposal } from "./assignment";

/** Continues an assignment, with the user's line comments. A half-written message stays, even if it ends meanwhile. */
export function MessageBox({ assignment, review }: { assignment: Assignment; review: () => void }) {
  const { id, can_continue } = assignment;
  const { openPage } = useOpen();
  const mayAssign = useCan()("supervisor");
  const proposalId = turnWithDiff(assignment)?.proposal_id ?? null;
  const [comments, updateComments] = useLineComments(proposalId);
  // The waiting diff that the author knows of. One that arrives while they type may be in view, but is not read.
  const known = useRef<string | null>(null);
  const form = useForm<{ message: string }, Assignment>({
    initial: { message: "" },
    check: ({ message }) => ({ message: message.trim() ? undefined : texts.messageMissing }),
    submit: async ({ message }, key) => {
      const now = await queryClient.query({ ...apiQuery("/api/assignments/{id}", { path: { id } }), staleTime: 0 });
      const waiting = waitingProposal(now);
      const isKnown = waiting === known.current || (waiting === proposalId && comments.length > 0);
      known.current = waiting;
      if (waiting && !(isKnown && hasSeenDiff(waiting))) throw new Error(texts.unseenDiff);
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
  const isInDrawer = usePlace() === "drawer";
  useUnsaved({ hasText: form.values.message.trim() !== "" && !form.isBusy, shownBy: isInDrawer ? ["open"] : [] });
  const lacksPrompt = useLacksPrompt(mayAssign ? id : null);
  if (!mayAssign || ((!can_continue || lacksPrompt) && !form.isChanged)) return null;
  const hint = [texts.hints[effectOfMessage(assignment)], comments.length > 0 && proposals.sentWithMessage(comments.length)];
  return (
    <div className="mt-1 flex flex-col gap-2">
      {form.error === texts.unseenDiff ? (
        <Callout tone="person" title={form.error} action={<Button size="sm" onClick={review}>{texts.showDiff}</Button>} />
      ) : (
        form.error && <Callout tone="failed" title={form.error} />
      )}
      <Field form={form} name="message" label={texts.message} hint={hint.filter(Boolean).join(" ")}>
        {(bind) => (
          <Textarea
            {...bind}
            readOnly={form.isBusy}
            onChange={(message) => {
              if (bind.value === "") known.current = waitingProposal(assignment);
              bind.onChange(message);
            }}
            onKeyDown={(event) => isSendKey(event) && can_continue && void form.submit()}
          />
        )}
      </Field>
      <Button className="self-start" keys="mod+enter" isBusy={form.isBusy} blocked={!can_continue && texts.hints.ended} onClick={form.submit}>
        {texts.send}
      </Button>
    </div>
  );
}
