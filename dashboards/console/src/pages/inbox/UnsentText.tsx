import { texts } from "@/texts/inbox";
import { Badge, Button } from "@/ui";

/** The notes whose box is closed. They can be read and copied, also once nothing can be decided. */
export function UnsentText({ notes, discard }: { notes: readonly string[]; discard: () => void }) {
  if (notes.length === 0) return null;
  return (
    <section aria-label={texts.unsent} className="mb-3 flex max-w-3xl items-start gap-2 text-sm">
      <Badge tone="amber">{texts.unsent}</Badge>
      {/* With the focus, the arrow keys scroll it. */}
      {/* eslint-disable-next-line jsx-a11y/no-noninteractive-tabindex */}
      <p tabIndex={0} className="scroll-slim max-h-28 min-w-0 grow overflow-y-auto rounded wrap-anywhere whitespace-pre-wrap">
        {notes.join("\n\n")}
      </p>
      <Button kind="quiet" size="sm" className="-my-1" onClick={discard}>
        {texts.discardText}
      </Button>
    </section>
  );
}
