import { type Schemas, writeJson } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts as connections } from "@/texts/connections";
import { texts } from "@/texts/inbox";
import { Callout, Json, KeyValues, Time } from "@/ui";
import { ConnectButton } from "@/ui/connect-button";
import { ExactText } from "@/ui/exact-text";
import { ToolArguments } from "@/ui/tool-arguments";

/** An agent's question, a call that its customer is asked to confirm, or an account to connect. `known` is the heading above it. */
export function QuestionAsked({ question, known }: { question: Schemas["Question"]; known: string }) {
  const { kind, text, tool, schema, expires_at, connection } = question;
  const isConfirmation = kind === "approval";
  return (
    <div className="flex flex-col gap-3">
      {isConfirmation && (
        <Callout tone="info" title={texts.confirmationTitle}>
          {texts.confirmationBody}
        </Callout>
      )}
      {connection && (
        <Callout tone="info" title={connections.askedOf[connection.account]} action={<ConnectButton {...connection} />}>
          {connections.declineHint}
        </Callout>
      )}
      {text !== known && <ExactText action={text} />}
      <KeyValues
        items={[
          expires_at && [texts.ends, <Time at={expires_at} />],
          tool && [texts.tool, <code className="font-mono text-xs wrap-anywhere">{spelledOut(tool)}</code>],
          kind === "question" && schema != null && [texts.answerSchema, <Json value={schema} open={0} />],
        ]}
      />
      {isConfirmation && <ToolArguments json={question.arguments == null ? null : writeJson(question.arguments)} />}
    </div>
  );
}
