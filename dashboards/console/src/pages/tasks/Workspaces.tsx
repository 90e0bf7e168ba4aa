import { ApiError, apiQuery, type Schemas, useQuery } from "@/api";
import { Section } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/tasks";
import { Badge, Callout, Code, ErrorState, formatSize } from "@/ui";
import type { Task } from "./task";

const POLL_MS = 5_000;

/** The files that a task has changed in its workspaces, for users who may read prompts. */
export function Workspaces({ task: { id, status } }: { task: Task }) {
  const workspaces = useQuery({
    ...apiQuery("/api/tasks/{id}/workspaces", { path: { id } }),
    // A save does not change the task, and the runner's last one comes after the task has begun to wait.
    refetchInterval: ({ state }) => !state.error && status !== "DONE" && (status === "IN_PROGRESS" || !!state.data?.items.length) && POLL_MS,
  });
  const { data, error } = workspaces;
  if (error instanceof ApiError && error.status === 403) return null;
  if (!data) return error && <ErrorState error={error} retry={() => void workspaces.refetch()} />;
  const changed = data.items.filter(({ files }) => files.length > 0);
  return changed.map((it) => <Changes key={it.name} taskId={id} workspace={it} isNamed={data.items.length > 1} />);
}

function Changes({ taskId, workspace, isNamed }: { taskId: string; workspace: Schemas["Workspace"]; isNamed: boolean }) {
  const title = isNamed ? texts.workspaces.titleOf(workspace.name) : texts.workspaces.title;
  return (
    <Section title={title}>
      {/* eslint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- The list scrolls by keyboard. */}
      <ul aria-label={title} tabIndex={0} className="scroll-slim max-h-60 divide-y overflow-y-auto rounded border">
        {workspace.files.map(({ path, status, size }) => (
          <li key={path} className="flex items-center gap-3 px-3 py-2 text-sm">
            <span className="min-w-0 grow wrap-anywhere">{spelledOut(path)}</span>
            <Badge>{texts.workspaces.statuses[status]}</Badge>
            <span className="tabular w-16 shrink-0 text-right text-muted">{status !== "deleted" && formatSize(size ?? 0)}</span>
          </li>
        ))}
      </ul>
      {workspace.is_truncated && <p className="text-sm text-muted">{texts.workspaces.truncated}</p>}
      <Code wraps text={`devart task download ${taskId} --workspace ${workspace.name}`} />
    </Section>
  );
}

/** Names the calls whose files differed from the record, or may lack a sandbox's changes. */
export function FileWarnings({ taskId }: { taskId: string }) {
  const warnings = useQuery(apiQuery("/api/tasks/{id}/why", { path: { id: taskId } })).data?.file_warnings ?? [];
  if (warnings.length === 0) return null;
  return (
    <Callout tone="person" title={texts.workspaces.warning}>
      {warnings.map(({ call_id, explanation }) => (
        <p key={call_id}>{spelledOut(explanation)}</p>
      ))}
    </Callout>
  );
}
