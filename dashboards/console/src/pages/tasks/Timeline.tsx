import { useState } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { useOpen } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/tasks";
import { Async, Button, Callout, ErrorState, ErrorText, KeyValues, Money, type Span, Waterfall } from "@/ui";
import { modelName } from "@/ui/model-call";
import { Passages } from "@/ui/passages";
import { folded } from "./folds";
import { ModelCallNote } from "./ModelCallNote";
import { notesBySpan, type ReplayNote } from "./replay-notes";
import { spansOf, toolName } from "./spans";
import { ToolCallDetail, ToolCallSummary } from "./ToolCall";
import { useCalls, useReplayNotes } from "./use-calls";
import { useQuestions } from "./use-questions";

/** Attempts, steps, model and tool calls, waits and children on one time axis, with what each cost. */
export function Timeline({ taskId, hasOriginal }: { taskId: string; hasOriginal: boolean }) {
  const timeline = useQuery(apiQuery("/api/tasks/{id}/timeline", { path: { id: taskId } }));
  const { calls = [], tools = [], failed, ...paging } = useCalls(taskId, timeline.data?.phases.at(-1));
  const { misses, changes, denials } = useReplayNotes(taskId, timeline.data?.phases ?? [], calls, hasOriginal);
  const [unfolded, setUnfolded] = useState<ReadonlySet<string>>(new Set());
  const toggle = (id: string) => {
    const next = new Set(unfolded);
    setUnfolded(next.delete(id) ? next : next.add(id));
  };
  const questions = useQuestions(taskId, timeline.data?.steps);
  const { open } = useOpen();
  return (
    <Async query={timeline}>
      {(found) => {
        const spans = spansOf(found, calls, tools);
        if (spans.length === 0) return <p className="text-sm text-muted">{texts.noTimeline}</p>;
        const extras = new Map<string, Partial<Span>>();
        for (const step of found.steps) extras.set(`step:${step.key}`, { detail: <StepDetail step={step} /> });
        for (const { key, ...shown } of questions) extras.set(`step:${key}`, shown);
        // Calls with an approval, a denial, a missed replay or a new change are never folded.
        const foldable = new Map<string, string>();
        for (const call of tools) {
          if (call.replayed || !(call.approval_id ?? call.denied)) foldable.set(`tool:${call.id}`, call.replayed ? texts.replayWith(null) : toolName(call));
          extras.set(`tool:${call.id}`, { note: <ToolCallSummary call={call} />, detail: <ToolCallDetail call={call} /> });
        }
        for (const call of calls) {
          const miss = misses.find(({ call_id }) => call_id === call.id)?.explanation;
          const change = changes.find(({ call_id }) => call_id === call.id);
          if (!miss && !change) foldable.set(`call:${call.id}`, call.replayed ? texts.replayWith(call.request_changes) : modelName(call));
          extras.set(`call:${call.id}`, { note: <ModelCallNote call={call} miss={miss} change={change} /> });
        }
        const notes = notesBySpan([...misses, ...changes, ...denials], found.phases, [...calls, ...tools]);
        for (const [id, ofSpan] of notes) extras.set(id, { note: <ReplayNotes notes={ofSpan} /> });
        return (
          <div className="flex flex-col gap-2">
            {paging.hasEarlier && (
              <Button size="sm" isBusy={paging.isReloading} onClick={paging.loadEarlier}>
                {texts.earlierCalls}
              </Button>
            )}
            <Waterfall
              label={texts.timeline}
              spans={folded(spans, foldable, unfolded).map((span) => ({ ...span, ...extras.get(span.id) }))}
              onOpen={(spanId) => {
                const [kind = "", id = ""] = spanId.split(":");
                if (kind === "task" || kind === "call") open(kind, id);
                if (kind === "fold") toggle(spanId);
              }}
            />
            {failed && <ErrorState error={failed.error} retry={() => void failed.refetch()} />}
            {found.has_earlier && <p className="text-xs text-muted">{texts.earlier}</p>}
            {found.has_more_children && <p className="text-xs text-muted">{texts.moreChildren}</p>}
          </div>
        );
      }}
    </Async>
  );
}

function ReplayNotes({ notes }: { notes: readonly ReplayNote[] }) {
  return (
    <div className="flex flex-col gap-2">
      {notes.map(({ call_id, approval_id, explanation, removed, added }) => (
        <Callout key={approval_id ?? call_id} tone="person" title={spelledOut(explanation)}>
          {(removed ?? added) && <Passages removed={removed} added={added} />}
        </Callout>
      ))}
    </div>
  );
}

function StepDetail({ step }: { step: Schemas["Timeline"]["steps"][number] }) {
  return (
    <div className="flex flex-col gap-2">
      <KeyValues
        items={[
          [texts.effect, texts.effects[step.effect] ?? step.effect],
          [texts.tries, texts.times(step.tries)],
          step.held_usd !== null && [texts.setAside, <Money key="" usd={step.held_usd} />],
        ]}
      />
      {step.error && <ErrorText error={step.error} />}
    </div>
  );
}
