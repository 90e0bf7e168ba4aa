import { useState } from "react";
import type { Schemas } from "@/api";
import { Section, useCommands } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts as connections } from "@/texts/connections";
import { texts } from "@/texts/inbox";
import { Async, Button, cx, ErrorText, KeyValues } from "@/ui";
import { GrantForm } from "@/ui/grant-form";
import { ToolArguments } from "@/ui/tool-arguments";
import { policiesOf } from "@/ui/waiting";
import { repeatedCalls } from "./differences";
import { EarlierCalls } from "./EarlierCalls";
import { PolicyEvidence } from "./PolicyEvidence";
import { useToolCall } from "./use-tool-call";

interface ToolAskedProps {
  approval: Schemas["Approval"];
  name: string;
  callId: string;
}

/** A tool call that needs a decision, with the tool's earlier runs. */
export function ToolAsked(props: ToolAskedProps) {
  const repeats = repeatedCalls(props.approval);
  const isRepeat = repeats.length > 0;
  const { earlier_calls: earlier } = props.approval.detail as { earlier_calls?: string[] };
  const taskId = props.approval.subject_id;
  return (
    <>
      <div className={cx("grid grid-cols-1 gap-6", isRepeat && "xl:grid-cols-2")}>
        <Call {...props} isRepeat={isRepeat} />
        <EarlierCalls title={texts.repeated} ids={repeats} taskId={taskId} />
      </div>
      {policiesOf(props).length > 0 && <PolicyEvidence approvalId={props.approval.id} />}
      <EarlierCalls
        title={isRepeat ? texts.otherCalls : texts.earlierCalls}
        ids={earlier?.filter((id) => !repeats.includes(id)) ?? []}
        taskId={taskId}
      />
      {!isRepeat && earlier?.length === 0 && props.approval.subject === "command" && (
        <p className="text-sm text-muted">{texts.noEarlierCalls}</p>
      )}
    </>
  );
}

function Call({ approval, name, callId, isRepeat }: ToolAskedProps & { isRepeat: boolean }) {
  const call = useToolCall(callId);
  const [isGranting, setGranting] = useState(false);
  const { tries = 0, last_error, account } = approval.detail as { tries?: number; last_error?: string; account?: string };
  const isOrdinary = !isRepeat && approval.subject === "command" && policiesOf({ approval }).length === 0;
  // Grants cover no second runs, policies or untrusted input, and a * in the name would match other actions.
  const canGrant = isOrdinary && approval.trust !== "external" && !name.includes("*");
  const grant = () => setGranting(true);
  useCommands([canGrant && { title: texts.grant, needs: "supervisor", run: grant }]);
  return (
    <Section
      title={isRepeat ? texts.newCall : tries > 0 ? texts.toolAgain : texts.exactlyTool}
      actions={
        canGrant && (
          <Button size="sm" needs="supervisor" onClick={grant}>
            {texts.grant}
          </Button>
        )
      }
    >
      <KeyValues
        items={[
          [texts.tool, <code className="font-mono text-xs wrap-anywhere">{spelledOut(name)}</code>],
          account && [connections.asked, spelledOut(account)],
          tries > 0 && [texts.tries, texts.triesOf(tries)],
          last_error && [texts.lastError, <ErrorText error={last_error} />],
        ]}
      />
      <Async query={call}>{(found) => <ToolArguments json={found.full_arguments ?? found.arguments} />}</Async>
      {call.data?.full_arguments && <p className="text-sm text-muted">{texts.withDefaults}</p>}
      {approval.subject === "step" && <p className="text-sm text-muted">{texts.toolAgainHint}</p>}
      {isGranting && (
        <GrantForm tool={{ name, agentId: approval.requested_by }} onClose={() => setGranting(false)} />
      )}
    </Section>
  );
}
