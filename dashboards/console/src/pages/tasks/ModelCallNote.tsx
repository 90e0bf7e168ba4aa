import { texts } from "@/texts/calls";
import { Callout } from "@/ui";
import { ForkButton } from "@/ui/fork-task";
import type { ModelCall } from "@/ui/model-call";

/** Shown below a model call on the timeline. `miss`: why it was paid for again. */
export function ModelCallNote({ call, miss }: { call: ModelCall; miss: string | undefined }) {
  return (
    <>
      {call.error && <p className="truncate text-xs text-muted">{call.error}</p>}
      {call.request_changes && <Callout tone="info" title={texts.changedTitle(call.request_changes)} />}
      {miss && <Callout tone="person" title={miss} />}
      <ForkButton call={call} kind="quiet" className="-mb-1 -ml-2" />
    </>
  );
}
