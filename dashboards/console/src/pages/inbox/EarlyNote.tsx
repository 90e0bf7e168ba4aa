import { useId } from "react";
import { useKeys, useOpen } from "@/app";
import { texts } from "@/texts/inbox";
import { Labelled, Textarea } from "@/ui";
import { keys } from "./choices";
import type { Begun } from "./use-draft";

/** Takes a note that is begun while its diff loads. It is sent from the diff's own box. */
export function EarlyNote({ note, onChange }: { note: Begun | null; onChange: (note: Begun | null) => void }) {
  const id = useId();
  const isInSight = useOpen().current === null;
  const begin = (wish: Begun["wish"]) => () => onChange({ wish, text: note?.text ?? "" });
  useKeys({ [keys.no]: begin("no"), [keys.back]: begin("back") }, isInSight);
  useKeys({ escape: () => onChange(null) }, isInSight && note !== null);
  if (!note) return null;
  return (
    <div className="mt-auto shrink-0 border-t px-4 py-3 *:max-w-3xl sm:px-6">
      <Labelled id={id} label={note.wish === "no" ? texts.reasonNo : texts.reasonBack} hint={texts.sendOnceLoaded} error={null}>
        <Textarea id={id} autoFocus maxLength={2000} value={note.text} onChange={(text) => onChange({ ...note, text })} />
      </Labelled>
    </div>
  );
}
