import { apiQuery, type Schemas, useQuery } from "@/api";
import { PageLink, useOpen } from "@/app";
import { texts } from "@/texts/tasks";
import { Async, Callout, ErrorState, ErrorText, KeyValues, Money, type Span, Waterfall } from "@/ui";
import { ModelCallNote } from "./ModelCallNote";
import { spansOf } from "./spans";
import { ToolCallDetail, ToolCallSummary } from "./ToolCall";
import { useCalls } from "./use-calls";
import { useQuestions } from "./use-questions";

/** Attempts, steps, model and tool calls, waits and children on one time axis, with what each cost. */
export function Timeline({ taskId, hasOriginal }: { taskId: string; hasOriginal: boolean }) {
  const timeline = useQuery(apiQuery("/api/tasks/{id}/timeline", { path: { id: taskId } }));
  const { calls, tools, misses, failed } = useCalls(taskId, timeline.data?.phases.at(-1), hasOriginal);
  const questions = useQuestions(taskId, timeline.data?.steps);
  const { open } = useOpen();
  return (
    <Async query={timeline}>
      {(found) => {
        const spans = spansOf(found, calls?.items, tools?.items);
        if (spans.length === 0) return <p className="text-sm text-muted">{texts.noTimeline}</p>;
        const extras = new Map<string, Partial<Span>>();
        for (const step of found.steps) extras.set(`step:${step.key}`, { detail: <StepDetail step={step} /> });
        for (const { key, ...shown } of questions) extras.set(`step:${key}`, shown);
        for (const call of tools?.items ?? []) {
          extras.set(`tool:${call.id}`, { note: <ToolCallSummary call={call} />, detail: <ToolCallDetail call={call} /> });
        }
        for (const call of calls?.items ?? []) {
          const miss = misses.find(({ call_id }) => call_id === call.id)?.explanation;
          extras.set(`call:${call.id}`, { note: <ModelCallNote call={call} miss={miss} /> });
        }
        for (const { attempt, call_id, explanation } of misses) {
          if (extras.has(`call:${call_id}`)) continue;
          // If the call is too old to be listed, its attempt has the note.
          const phase = found.phases.find((it) => it.status === "IN_PROGRESS" && it.attempt === attempt);
          extras.set(`phase:${phase?.id ?? ""}`, { note: <Callout tone="person" title={explanation} /> });
        }
        return (
          <div className="flex flex-col gap-2">
            <Waterfall
              label={texts.timeline}
              spans={spans.map((span) => ({ ...span, ...extras.get(span.id) }))}
              onOpen={(spanId) => {
                const [kind = "", id = ""] = spanId.split(":");
                if (kind === "task" || kind === "call") open(kind, id);
              }}
            />
            {calls?.next_cursor && (
              <p className="text-xs text-muted">
                {texts.moreCalls}{" "}
                <PageLink to="/calls" search={{ task_id: taskId }} className="rounded text-accent-ink underline">
                  {texts.allCalls}
                </PageLink>
              </p>
            )}
            {tools?.next_cursor && <p className="text-xs text-muted">{texts.moreToolCalls}</p>}
            {failed && <ErrorState error={failed.error} retry={() => void failed.refetch()} />}
            {found.has_earlier && <p className="text-xs text-muted">{texts.earlier}</p>}
            {found.has_more_children && <p className="text-xs text-muted">{texts.moreChildren}</p>}
          </div>
        );
      }}
    </Async>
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
