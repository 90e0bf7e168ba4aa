import { errorParts } from "@/lib/error-parts";
import { texts } from "@/texts/ui";
import { Code } from "./copy";

/** An error's message, with its traceback preformatted below it. `isFolded`: the traceback opens on demand. */
export function ErrorText({ error, isFolded = false }: { error: string; isFolded?: boolean }) {
  const { summary, detail } = errorParts(error);
  return (
    <div className="flex min-w-0 flex-col gap-1 text-sm">
      <p className="wrap-anywhere">{summary}</p>
      {detail && (
        <details open={!isFolded}>
          <summary className="mb-1 w-fit cursor-pointer rounded text-xs text-muted">{texts.traceback}</summary>
          <Code text={detail} language={texts.traceback} />
        </details>
      )}
    </div>
  );
}
