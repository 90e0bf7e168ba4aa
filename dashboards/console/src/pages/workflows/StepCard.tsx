import type { Schemas } from "@/api";
import { texts } from "@/texts/workflows";
import { Badge, Json, KeyValues, Money } from "@/ui";

/** What a template of a workflow says. */
export function StepCard({ step }: { step: Schemas["Template"] }) {
  const isListed = typeof step.for_each === "string";
  return (
    <div className="flex flex-col gap-3 border-t pt-4">
      <h3 className="font-mono text-sm font-medium">{step.key}</h3>
      <KeyValues
        items={[
          [texts.stepTitle, step.title_template],
          step.depends_on.length > 0 && [texts.after, step.depends_on.join(", ")],
          !!step.condition && [texts.condition, <Expression key="if" text={step.condition} />],
          !!step.condition && [texts.whenUnmet, texts.unmet[step.when_unmet] ?? step.when_unmet],
          isListed && [texts.forEach, <Expression key="each" text={step.for_each ?? ""} />],
          isListed && !!step.max_parallel && [texts.parallel, step.max_parallel],
          !!step.concurrency_key && [texts.concurrencyKey, <Expression key="key" text={step.concurrency_key} />],
          !!step.concurrency_key && [texts.concurrencyLimit, step.concurrency_limit ?? 1],
          step.required_capabilities.length > 0 && [
            texts.capabilities,
            <span key="can" className="flex flex-wrap gap-1">
              {step.required_capabilities.map((it) => (
                <Badge key={it}>{it}</Badge>
              ))}
            </span>,
          ],
          step.needs_approval && [texts.approval, texts.needsApproval],
          typeof step.estimated_cost_usd === "number" && [
            texts.estimate,
            <Money key="usd" usd={step.estimated_cost_usd} />,
          ],
          [texts.retries, step.max_retries],
          [texts.whenExhausted, texts.exhausted[step.when_exhausted] ?? step.when_exhausted],
        ]}
      />
      {hasPayload(step.payload_template) && <Json value={step.payload_template} />}
    </div>
  );
}

function Expression({ text }: { text: string }) {
  return <code className="font-mono text-xs break-words">{text}</code>;
}

function hasPayload(payload: unknown): boolean {
  return typeof payload === "object" && payload !== null && Object.keys(payload).length > 0;
}
