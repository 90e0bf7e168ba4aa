import type { Schemas } from "@/api";
import { texts as assignments } from "@/texts/assignments";
import { texts } from "@/texts/workflows";
import { Badge, Json, KeyValues, Money } from "@/ui";
import type { Assign } from "@/ui/workflow-definition";

/** What a template of a workflow says. */
export function StepCard({ step, assign }: { step: Schemas["Template"]; assign: Assign | undefined }) {
  const isListed = typeof step.for_each === "string";
  return (
    <div className="flex flex-col gap-3 border-t pt-4">
      <h3 className="font-mono text-sm font-medium">{step.key}</h3>
      <KeyValues
        items={[
          !!step.title_template && [texts.stepTitle, step.title_template],
          ...(assign ? factsOf(assign) : []),
          step.depends_on.length > 0 && [texts.after, step.depends_on.join(", ")],
          !!step.condition && [texts.condition, <Expression key="if" text={step.condition} />],
          !!step.condition && [texts.whenUnmet, texts.unmet[step.when_unmet] ?? step.when_unmet],
          isListed && [texts.forEach, <Expression key="each" text={step.for_each ?? ""} />],
          !!step.max_parallel && [texts.parallel, step.max_parallel],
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
          !assign && [texts.retries, step.max_retries],
          [
            texts.whenExhausted,
            assign && step.when_exhausted === "fail_run"
              ? texts.failsLast
              : (texts.exhausted[step.when_exhausted] ?? step.when_exhausted),
          ],
        ]}
      />
      {!assign && hasPayload(step.payload_template) && <Json value={step.payload_template} />}
    </div>
  );
}

export function repositoriesOf({ repository, repositories }: Assign): string {
  return repository ?? repositories?.match.join(", ") ?? "";
}

function factsOf(assign: Assign): Parameters<typeof KeyValues>[0]["items"] {
  const { repositories, prompt, script, only_if, files, goal, base, dry_run, environment, budget_usd } = assign;
  return [
    [repositories ? texts.repositories : assignments.repository, repositoriesOf(assign)],
    !!repositories?.except?.length && [texts.except, repositories.except.join(", ")],
    !!repositories?.topic && [texts.topic, repositories.topic],
    !!prompt && [assignments.prompt, <span className="whitespace-pre-wrap">{prompt}</span>],
    !!script && [assignments.form.script, <span className="whitespace-pre-wrap"><Expression text={script} /></span>],
    !!files?.length && [assignments.form.files, files.map((it) => it.name).join(", ")],
    !!only_if && [assignments.form.onlyIf, <Expression text={only_if} />],
    !!goal && [assignments.form.goal, <Expression text={goal} />],
    !!dry_run && [assignments.dryRun, assignments.dryRunBody],
    !!base && [assignments.base, <Expression text={base} />],
    !!environment && [assignments.commands, <Json value={environment} open={3} />],
    typeof budget_usd === "number" && [texts.assignmentBudget, <Money usd={budget_usd} />],
  ];
}

function Expression({ text }: { text: string }) {
  return <code className="font-mono text-xs break-words">{text}</code>;
}

function hasPayload(payload: unknown): boolean {
  return typeof payload === "object" && payload !== null && Object.keys(payload).length > 0;
}
