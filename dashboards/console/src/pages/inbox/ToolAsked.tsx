import { useState } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { Section, useCommands } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/inbox";
import { Async, Button, ErrorText, KeyValues } from "@/ui";
import { GrantForm } from "@/ui/grant-form";
import { ToolArguments } from "@/ui/tool-arguments";

/** The call has the complete arguments; the approval's action may be cut. */
export function useToolCall(id: string | undefined) {
  return useQuery({ ...apiQuery("/api/tool-calls/{id}", { path: { id: id ?? "" } }), enabled: id !== undefined });
}

interface ToolAskedProps {
  approval: Schemas["Approval"];
  name: string;
  callId: string;
}

/** A tool call that needs approval, or that may already have run. */
export function ToolAsked({ approval, name, callId }: ToolAskedProps) {
  const call = useToolCall(callId);
  const [isGranting, setGranting] = useState(false);
  const { tries = 0, last_error } = approval.detail as { tries?: number; last_error?: string };
  // Grants cover neither second runs nor untrusted input, and a * in the name would match other actions.
  const canGrant = approval.subject === "command" && approval.trust !== "external" && !name.includes("*");
  const grant = () => setGranting(true);
  useCommands([canGrant && { title: texts.grant, needs: "supervisor", run: grant }]);
  return (
    <Section
      title={tries > 0 ? texts.toolAgain : texts.exactlyTool}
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
          tries > 0 && [texts.tries, texts.triesOf(tries)],
          last_error && [texts.lastError, <ErrorText error={last_error} />],
        ]}
      />
      <Async query={call}>{(found) => <ToolArguments json={found.arguments} />}</Async>
      {approval.subject === "step" && <p className="text-sm text-muted">{texts.toolAgainHint}</p>}
      {isGranting && (
        <GrantForm tool={{ name, agentId: approval.requested_by ?? null }} onClose={() => setGranting(false)} />
      )}
    </Section>
  );
}
