import { useState } from "react";
import { type Schemas, useQuery } from "@/api";
import { EntityLink, Section } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { wholeList } from "@/live";
import { texts } from "@/texts/inbox";
import { Async, Button, KeyValues } from "@/ui";
import { GrantForm } from "@/ui/grant-form";
import { onceEffects } from "@/ui/once-effects";
import { Passages } from "@/ui/passages";
import { ToolArguments } from "@/ui/tool-arguments";
import { type Difference, differencesOf } from "@/ui/waiting";
import { grantableFields, grouped, inWords, onceRuns } from "./differences";
import { EarlierCalls } from "./EarlierCalls";
import { useToolCall } from "./use-tool-call";

/** The question whether an attempt does the same work as its task's record. */
export function ChangeAsked({ approval }: { approval: Schemas["Approval"] }) {
  const differences = differencesOf({ approval });
  const isUnmade = differences.some(({ kind }) => kind === "unmade");
  return (
    <>
      <Section title={texts.differs}>
        <ul aria-label={texts.differs} className="flex flex-col gap-2">
          {grouped(differences).map((difference, at) => (
            <li key={at} className="flex flex-col gap-3 rounded border p-3 text-sm">
              <Described difference={difference} />
            </li>
          ))}
        </ul>
      </Section>
      <Section title={texts.consequences}>
        <KeyValues
          items={[
            [texts.sameWork, isUnmade ? texts.ifSameUnmade : texts.ifSame],
            [texts.otherWork, texts.ifOther],
          ]}
        />
      </Section>
      <DoneSoFar taskId={approval.subject_id} />
      <FieldGrants fields={grantableFields(differences)} agentId={approval.requested_by ?? null} />
    </>
  );
}

function names(all: readonly string[]) {
  return <code className="font-mono text-xs wrap-anywhere">{spelledOut(all.join(", "))}</code>;
}

function Described({ difference }: { difference: Difference & { fields: string[] } }) {
  const { kind, call_id, fields, values = [], removed, added, earlier_message, message } = difference;
  const isModelCall = kind === "request" || kind === "claimed";
  const recorded = useToolCall(isModelCall ? undefined : call_id).data;
  return (
    <>
      <p>{inWords(difference)}</p>
      <KeyValues
        items={[
          fields.length > 0 && [texts.differingFields, names(fields)],
          values.length > 0 && [texts.lostValues, names(values)],
          recorded && [
            kind === "unmade" ? texts.approvedArguments : texts.recordedArguments,
            <ToolArguments json={recorded.arguments} />,
          ],
        ]}
      />
      <Passages removed={removed ?? [earlier_message]} added={added ?? [message]} />
      {isModelCall && (
        <EntityLink kind="call" id={call_id} className="self-start text-accent-ink">
          {texts.recordedCall}
        </EntityLink>
      )}
    </>
  );
}

/** The task's `once` effects. Users who may not read its calls get the tools' names from its steps. */
function DoneSoFar({ taskId }: { taskId: string }) {
  const calls = useQuery({ ...wholeList("/api/tool-calls", { query: { task_id: taskId } }), gcTime: 0 });
  const steps = useQuery({ ...wholeList("/api/tasks/{id}/steps", { path: { id: taskId } }), gcTime: 0 });
  const runs = onceRuns(calls.data ?? []);
  return (
    <Async query={steps}>
      {(found) => {
        const done = onceEffects(found);
        const summary = (
          <KeyValues
            items={[
              runs.length === 0 && done.tools.length > 0 && [texts.onceTools, names(done.tools)],
              done.steps.length > 0 && [texts.onceSteps, names(done.steps)],
            ]}
          />
        );
        return runs.length > 0 ? (
          <>
            <EarlierCalls title={texts.doneSoFar} ids={runs} taskId={taskId} />
            {summary}
          </>
        ) : (
          <Section title={texts.doneSoFar}>
            {done.tools.length + done.steps.length > 0 ? summary : <p className="text-sm text-muted">{texts.nothingDone}</p>}
          </Section>
        );
      }}
    </Async>
  );
}

function FieldGrants({ fields, agentId }: { fields: readonly string[]; agentId: string | null }) {
  const [granting, setGranting] = useState<string | null>(null);
  if (fields.length === 0) return null;
  return (
    <div className="flex flex-wrap gap-2">
      <p className="w-full text-sm text-muted">{texts.alwaysSame}</p>
      {fields.map((field) => (
        <Button key={field} size="sm" needs="supervisor" onClick={() => setGranting(field)}>
          {texts.grantField(spelledOut(field))}
        </Button>
      ))}
      {granting !== null && <GrantForm field={{ name: granting, agentId }} onClose={() => setGranting(null)} />}
    </div>
  );
}
