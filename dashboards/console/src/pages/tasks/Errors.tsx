import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { Section } from "@/app";
import { texts } from "@/texts/tasks";
import { Button, ErrorText } from "@/ui";
import { attemptErrors } from "./attempt-errors";
import type { Task } from "./task";
import { useTurnTexts } from "./use-issue";

const SHOWN_AT_FIRST = 5;

/** Why each attempt failed. The latest traceback is open unless the task has succeeded since. */
export function Errors({ task }: { task: Task }) {
  const timeline = useQuery(apiQuery("/api/tasks/{id}/timeline", { path: { id: task.id } })).data;
  const [showsAll, setShowsAll] = useState(false);
  const withheld = useTurnTexts(task)?.errors;
  const errors = attemptErrors(timeline?.phases ?? []);
  const shown = showsAll ? errors : errors.slice(0, SHOWN_AT_FIRST);
  if (errors.length === 0) return null;
  return (
    <Section title={texts.errors}>
      <ul aria-label={texts.errors} className="flex flex-col gap-3">
        {shown.map(({ id, attempt, error }, at) => (
          <li key={id} className="border-l-2 border-failed pl-3">
            <h3 className="text-xs text-muted">{texts.attempt(attempt)}</h3>
            <ErrorText error={withheld?.[attempt] ?? error} isFolded={at > 0 || task.status === "DONE"} />
          </li>
        ))}
      </ul>
      {shown.length < errors.length && (
        <Button kind="quiet" size="sm" className="self-start" onClick={() => setShowsAll(true)}>
          {texts.earlierErrors}
        </Button>
      )}
    </Section>
  );
}
