import { apiQuery, type Schemas, useQuery } from "@/api";
import { PageLink, useOpen } from "@/app";
import { texts } from "@/texts/tasks";
import { Async, ErrorText, KeyValues, Money, Waterfall } from "@/ui";
import { spansOf } from "./spans";

const POLL_MS = 2_000;

/** Attempts, steps, model calls, waits and children on one time axis, with what each cost. */
export function Timeline({ taskId }: { taskId: string }) {
  const timeline = useQuery(apiQuery("/api/tasks/{id}/timeline", { path: { id: taskId } }));
  const calls = useCalls(taskId, timeline.data?.phases.at(-1));
  const { open } = useOpen();
  return (
    <Async query={timeline}>
      {(found) => {
        const spans = spansOf(found, calls?.items);
        if (spans.length === 0) return <p className="text-sm text-muted">{texts.noTimeline}</p>;
        const steps = new Map(found.steps.map((step) => [`step:${step.key}`, step]));
        return (
          <div className="flex flex-col gap-2">
            <Waterfall
              label={texts.timeline}
              spans={spans.map((span) => {
                const step = steps.get(span.id);
                return step ? { ...span, detail: <StepDetail step={step} /> } : span;
              })}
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
            {found.has_earlier && <p className="text-xs text-muted">{texts.earlier}</p>}
            {found.has_more_children && <p className="text-xs text-muted">{texts.moreChildren}</p>}
          </div>
        );
      }}
    </Async>
  );
}

/** Calls are not published as live changes: they are polled while any can change, and fetched with each new phase. */
function useCalls(taskId: string, phase: Schemas["Phase"] | undefined) {
  const query = apiQuery("/api/model-calls", { query: { task_id: taskId, limit: 200 } });
  return useQuery({
    ...query,
    queryKey: [...query.queryKey, phase?.id],
    enabled: phase !== undefined,
    placeholderData: (before) => before,
    refetchInterval: ({ state }) =>
      (phase?.status === "IN_PROGRESS" || !!state.data?.items.some((it) => it.outcome === "running")) && POLL_MS,
  }).data;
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
