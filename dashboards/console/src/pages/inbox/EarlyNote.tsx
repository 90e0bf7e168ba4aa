import { useId } from "react";
import { useKeys, useOpen } from "@/app";
import { texts } from "@/texts/inbox";
import { Labelled, mayLose, Textarea, useUnsaved } from "@/ui";
import { keys } from "./choices";
import { type Begun, hasPassedNote } from "./use-draft";

interface EarlyNoteProps {
  note: Begun | null;
  onChange: (note: Begun | null) => void;
  /** The diff was decided before it had loaded. */
  isTooLate?: boolean;
}

/** Takes a note that is begun while its diff loads. It is sent from the diff's own box. */
export function EarlyNote({ note, onChange, isTooLate = false }: EarlyNoteProps) {
  const id = useId();
  const isInSight = useOpen().current === null;
  const begin = (wish: Begun["wish"]) => () => onChange({ wish, text: note?.text ?? "" });
  useKeys({ [keys.no]: begin("no"), [keys.back]: begin("back") }, isInSight);
  useUnsaved({ hasText: !!note?.text.trim() || hasPassedNote(), shownBy: ["item"] });
  useKeys({ escape: () => void mayLose().then((may) => may && onChange(null)) }, isInSight && note !== null);
  if (!note) return null;
  return (
    <div className="mt-auto shrink-0 border-t px-4 py-3 *:max-w-3xl sm:px-6">
      <Labelled id={id} label={note.wish === "no" ? texts.reasonNo : texts.reasonBack} hint={isTooLate ? texts.noLongerWaitsBody : texts.sendOnceLoaded} error={null}>
        <Textarea id={id} autoFocus maxLength={2000} value={note.text} onChange={(text) => onChange({ ...note, text })} />
      </Labelled>
    </div>
  );
}
