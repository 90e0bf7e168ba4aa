import { Fragment } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { Actor, Section } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { resultText } from "@/lib/tool-text";
import { texts as policyTexts } from "@/texts/policies";
import { texts } from "@/texts/tools";
import { Async, Code, ErrorText, KeyValues } from "@/ui";
import { PolicyLink } from "@/ui/policy-link";
import { ToolArguments } from "@/ui/tool-arguments";
import { ToolResult } from "@/ui/tool-result";
import { toolName } from "./spans";

type Call = Schemas["ToolCall"];

const SUMMARY_CHARACTERS = 300;

/** One line each for the arguments and the outcome of a call. */
export function ToolCallSummary({ call }: { call: Call }) {
  const isPlain = call.outcome === "succeeded" && call.approval_id === null;
  const lines = {
    [texts.status]: isPlain ? null : statusOf(call),
    [policyTexts.policy]: policyTexts.reasons(objectionsTo(call)),
    [texts.arguments]: call.arguments,
    [texts.result]: call.error === null ? call.result && resultText(call.result, call.server !== null) : null,
    [texts.error]: call.denied ? null : call.error,
  };
  return (
    <dl className="grid grid-cols-[auto_minmax(0,1fr)] gap-x-3 gap-y-1 text-xs">
      {Object.entries(lines).map(
        ([label, text]) =>
          text && (
            <Fragment key={label}>
              <dt className="text-muted">{label}</dt>
              <dd className={label === texts.arguments || label === texts.result ? "truncate font-mono" : "wrap-anywhere"}>
                {spelledOut(text.slice(0, SUMMARY_CHARACTERS).replaceAll("\r\n", "\n"))}
              </dd>
            </Fragment>
          ),
      )}
    </dl>
  );
}

/** The policies that denied a call, or else those that asked about it. */
function objectionsTo({ policies }: Call) {
  const denying = policies?.filter(({ action }) => action === "deny") ?? [];
  return denying.length > 0 ? denying : (policies ?? []);
}

export function statusOf({ outcome, approval_id, replayed, approver, decided_by, denied }: Call): string {
  if (denied) return policyTexts.deniedCall;
  if (replayed && approval_id !== null) return texts.reused;
  const wasApproved = approval_id !== null && !["waiting", "rejected", "refused"].includes(outcome);
  const isCustomers = approver === "customer";
  if (isCustomers && outcome === "waiting") return texts.confirmationRequested;
  if (decided_by && outcome === "rejected") return texts.declined(decided_by);
  const approved = isCustomers ? texts.confirmed(decided_by) : texts.approved;
  return wasApproved ? `${approved}, ${texts.outcomes[outcome].toLowerCase()}` : texts.outcomes[outcome];
}

/** All of a call. It is fetched if the list cut its texts. */
export function ToolCallDetail({ call }: { call: Call }) {
  const query = apiQuery("/api/tool-calls/{id}", { path: { id: call.id } });
  const whole = useQuery({ ...query, queryKey: [...query.queryKey, call.outcome], enabled: call.truncated });
  return call.truncated ? <Async query={whole}>{(found) => <Whole call={found} />}</Async> : <Whole call={call} />;
}

function Whole({ call }: { call: Call }) {
  const objections = objectionsTo(call).map(({ name, reason }) => (
    <p key={name}>
      <PolicyLink name={name} />: {reason}
    </p>
  ));
  return (
    <div className="flex flex-col gap-3">
      <KeyValues
        items={[
          [texts.tool, toolName(call)],
          [texts.status, call.replayed && !call.denied ? texts.replayed : statusOf(call)],
          objections.length > 0 && [policyTexts.policy, objections],
          call.decided_by && [texts.answeredBy, <Actor who={call.decided_by} />],
          [texts.effect, texts.effects[call.effect]],
        ]}
      />
      <Section title={texts.arguments}>
        <ToolArguments json={call.full_arguments ?? call.arguments} />
      </Section>
      {call.error && (
        <Section title={call.denied ? policyTexts.toldToAgent : texts.error}>
          <ErrorText error={call.error} />
        </Section>
      )}
      {call.result !== null && (
        <Section title={texts.result}>
          <ToolResult json={call.result} isMcp={call.server !== null} />
          {call.server !== null && (
            <details>
              <summary className="mb-1 w-fit cursor-pointer rounded text-xs text-muted">{texts.rawResult}</summary>
              <Code wraps text={call.result} />
            </details>
          )}
        </Section>
      )}
    </div>
  );
}
