import { apiQuery, type Schemas, useQuery } from "@/api";
import { useOpen } from "@/app";
import { texts } from "@/texts/tasks";
import { Async, ErrorText, KeyValues, Money, Waterfall } from "@/ui";
import { spansOf } from "./spans";

/** Attempts, steps, waits and children on one time axis, with what each cost. */
export function Timeline({ taskId }: { taskId: string }) {
  const timeline = useQuery(apiQuery("/api/tasks/{id}/timeline", { path: { id: taskId } }));
  const { open } = useOpen();
  return (
    <Async query={timeline}>
      {(found) => {
        const spans = spansOf(found);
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
              onOpen={(id) => id.startsWith("task:") && open("task", id.slice("task:".length))}
            />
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
