import { Section } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/policies";
import { ExactText } from "@/ui/exact-text";
import { Total } from "./PoliciesAsking";
import { usePolicies } from "./use-policies";

/** What led to a call that a policy asks about. PoliciesAsking shows the error of their shared query. */
export function PolicyEvidence({ approvalId }: { approvalId: string }) {
  const evidence = usePolicies(approvalId).data?.evidence;
  if (!evidence) return null;
  const { messages, values, other_totals: totals } = evidence;
  return (
    <>
      {messages.length > 0 && (
        <Section title={texts.lastMessages}>
          <ol aria-label={texts.lastMessages} className="divide-y rounded border text-sm">
            {messages.map((message, at) => (
              <li key={at} className="px-3 py-2 wrap-anywhere whitespace-pre-wrap">
                {spelledOut(message.replaceAll("\r\n", "\n"))}
              </li>
            ))}
          </ol>
        </Section>
      )}
      {values.length > 0 && (
        <Section title={texts.valuesRead}>
          <dl className="flex flex-col gap-3">
            {values.map(({ policy, name, value }) => (
              <div key={`${policy} ${name}`} className="flex min-w-0 flex-col gap-1">
                <dt className="flex gap-2 text-xs wrap-anywhere">
                  <code className="font-mono font-medium">{name}</code>
                  <span className="text-muted">{texts.inPolicy(policy)}</span>
                </dt>
                <dd>
                  <ExactText action={value} />
                </dd>
              </div>
            ))}
          </dl>
        </Section>
      )}
      {totals.length > 0 && (
        <Section title={texts.otherTotals}>
          {totals.map((total) => (
            <div key={total.name} className="rounded border bg-surface text-sm wrap-anywhere">
              <p className="border-b px-3 py-2 text-xs text-muted">{texts.inPolicy(total.name)}</p>
              <Total {...total} />
            </div>
          ))}
        </Section>
      )}
    </>
  );
}
