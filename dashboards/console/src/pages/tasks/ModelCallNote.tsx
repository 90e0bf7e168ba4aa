import type { Schemas } from "@/api";
import { texts } from "@/texts/calls";
import { Callout } from "@/ui";
import { ForkButton } from "@/ui/fork-task";
import type { ModelCall } from "@/ui/model-call";
import { Passages } from "@/ui/passages";

interface ModelCallNoteProps {
  call: ModelCall;
  /** Why it was paid for again. */
  miss: string | undefined;
  /** How its request differs from the recorded one. */
  change: Schemas["ReplayChange"] | undefined;
}

/** Shown below a model call on the timeline. */
export function ModelCallNote({ call, miss, change }: ModelCallNoteProps) {
  return (
    <>
      {call.error && <p className="truncate text-xs text-muted">{call.error}</p>}
      {call.request_changes && (
        <Callout tone="info" title={texts.changedTitle(call.request_changes)}>
          {change && <Passages removed={change.removed} added={change.added} />}
        </Callout>
      )}
      {miss && <Callout tone="person" title={miss} />}
      <ForkButton call={call} kind="quiet" className="-mb-1 -ml-2" />
    </>
  );
}
