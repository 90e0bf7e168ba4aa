import { Fragment } from "react";
import type { Schemas } from "@/api";
import { Section } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/inbox";
import { Callout } from "@/ui";
import { type ReplayQuestion, toolOf } from "@/ui/waiting";
import { FieldGrants } from "./FieldGrants";
import { ToolAsked } from "./ToolAsked";

/** A question about changed or repeated work, in the API's words: its evidence comes first. */
export function ReplayAsked({ question, approval }: { question: ReplayQuestion; approval: Schemas["Approval"] }) {
  const tool = toolOf({ approval });
  return (
    <>
      {question.evidence.length > 0 && (
        <div role="group" aria-label={texts.evidence} className="rounded border p-3">
          <Entries entries={question.evidence} />
        </div>
      )}
      <Callout tone="info" title={question.advice} />
      <Section title={texts.consequences}>
        <Entries entries={question.answers.map(({ label, effect }) => ({ label, text: effect }))} />
      </Section>
      {question.kind === "changed" ? <FieldGrants approval={approval} /> : tool && <ToolAsked approval={approval} {...tool} />}
    </>
  );
}

/** Unlike in KeyValues, labels can repeat and be long, and texts are untrusted and keep their lines. */
function Entries({ entries }: { entries: ReplayQuestion["evidence"] }) {
  return (
    <dl className="grid grid-cols-1 gap-x-4 text-sm sm:grid-cols-[10rem_minmax(0,1fr)] sm:gap-y-2">
      {entries.map(({ label, text }, at) => (
        <Fragment key={at}>
          <dt className="text-muted wrap-anywhere max-sm:not-first:mt-2">{spelledOut(label)}</dt>
          <dd className="wrap-anywhere whitespace-pre-wrap">{spelledOut(text.replaceAll("\r\n", "\n"))}</dd>
        </Fragment>
      ))}
    </dl>
  );
}
