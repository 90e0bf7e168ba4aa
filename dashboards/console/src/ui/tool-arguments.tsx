import { useMemo } from "react";
import { spelledOut } from "@/lib/hidden";
import { argumentsOf } from "@/lib/tool-text";
import { texts } from "@/texts/tools";
import { ExactText } from "./exact-text";
import { PAGE_CHARACTERS } from "./text-pages";

/** For each field of arguments that together exceed a page. */
const SHORT_PAGE = 5_000;

/** A tool call's complete arguments, one field each. */
export function ToolArguments({ json }: { json: string | null }) {
  const fields = useMemo(() => argumentsOf(json ?? ""), [json]);
  if (json === null) return <p className="text-sm text-muted">{texts.notStored}</p>;
  if (fields === null) return <ExactText action={json} />;
  if (fields.length === 0) return <p className="text-sm text-muted">{texts.noArguments}</p>;
  return (
    <div role="group" aria-label={texts.arguments}>
      <dl className="flex flex-col gap-3">
        {fields.map(({ name, text, isString }) => (
          <div key={name} className="flex min-w-0 flex-col gap-1">
            <dt className="flex gap-2 text-xs">
              <code className="font-mono font-medium wrap-anywhere whitespace-pre-wrap">{spelledOut(name)}</code>
              <span className="text-muted">{isString ? texts.string : texts.json}</span>
            </dt>
            <dd>
              <ExactText action={text} pageSize={json.length > PAGE_CHARACTERS ? SHORT_PAGE : undefined} />
            </dd>
          </div>
        ))}
      </dl>
    </div>
  );
}
