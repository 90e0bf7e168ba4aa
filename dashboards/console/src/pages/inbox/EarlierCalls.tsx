import { useState } from "react";
import { EntityLink, Section } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/inbox";
import { texts as toolTexts } from "@/texts/tools";
import { Async, Button, ErrorText, Time } from "@/ui";
import { ToolArguments } from "@/ui/tool-arguments";
import { ToolResult } from "@/ui/tool-result";
import { useToolCall } from "./use-tool-call";

/** A call can be many megabytes, so they are loaded a few at a time. */
const BATCH = 3;

interface EarlierCallsProps {
  title: string;
  ids: readonly string[];
  /** The task that asks. A run of another one has a link to it. */
  taskId: string;
}

/** Earlier runs of tools, given oldest first and shown newest first. */
export function EarlierCalls({ title, ids, taskId }: EarlierCallsProps) {
  const [count, setCount] = useState(BATCH);
  if (ids.length === 0) return null;
  return (
    <Section title={title}>
      <ul aria-label={title} className="flex flex-col gap-2">
        {ids.slice(-count).reverse().map((id) => (
          <li key={id} className="flex flex-col gap-3 rounded border p-3 text-sm">
            <EarlierCall id={id} taskId={taskId} />
          </li>
        ))}
      </ul>
      {ids.length > count && (
        <Button size="sm" className="self-start" onClick={() => setCount(count + BATCH)}>
          {texts.olderCalls(ids.length - count)}
        </Button>
      )}
    </Section>
  );
}

function EarlierCall({ id, taskId }: { id: string; taskId: string }) {
  const query = useToolCall(id);
  if (query.error?.status === 404) return <p className="text-muted">{texts.callNotReadable}</p>;
  return (
    <Async query={query}>
      {(call) => (
        <>
          <p className="flex flex-wrap items-baseline gap-x-2">
            <code className="font-mono text-xs font-medium wrap-anywhere">
              {spelledOut(call.server ? `${call.server}/${call.tool}` : call.tool)}
            </code>
            <span>
              {toolTexts.outcomes[call.outcome]} {call.attempt === 0 && texts.inOriginal}
            </span>
            {call.task_id !== null && call.task_id !== taskId && (
              <EntityLink kind="task" id={call.task_id} className="text-accent-ink">
                {texts.inOtherTask}
              </EntityLink>
            )}
            <Time at={call.created_at} className="text-muted" />
          </p>
          <ToolArguments json={call.full_arguments ?? call.arguments} />
          {call.error && <ErrorText isFolded error={call.error} />}
          {call.result !== null && (
            <div className="flex flex-col gap-1 border-t pt-3">
              <h3 className="text-xs font-medium">{toolTexts.result}</h3>
              <ToolResult json={call.result} isMcp={call.server !== null} />
            </div>
          )}
        </>
      )}
    </Async>
  );
}
