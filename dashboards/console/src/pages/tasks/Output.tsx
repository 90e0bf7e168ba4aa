import { explain } from "@/api";
import { Section } from "@/app";
import { texts } from "@/texts/tasks";
import { Code, Skeleton } from "@/ui";
import { useTextPages } from "@/ui/text-pages";
import type { Task } from "./task";
import { useOutput } from "./use-output";

/** What the task streams to its application, live. Give it the task's id as its key. */
export function Output({ task }: { task: Task }) {
  const { output, error } = useOutput(task);
  const { shown, pager } = useTextPages(output?.text ?? "");
  return (
    <div className="flex flex-col gap-4">
      {error && (
        <p role="status" className="text-sm text-muted">
          {explain(error)}
        </p>
      )}
      {!output && !error && <Skeleton width="60%" />}
      {output?.text === "" && output.others === "" && (
        <p className="text-sm text-muted">{output.hasEnded ? texts.output.none : texts.output.notYet}</p>
      )}
      {pager}
      {shown && (
        <div role="log" aria-label={texts.tabs.output} dir="auto" className="max-w-prose text-base wrap-anywhere whitespace-pre-wrap">
          {shown}
        </div>
      )}
      {output?.others && (
        <Section title={texts.output.others}>
          <Code text={output.others} />
        </Section>
      )}
    </div>
  );
}
