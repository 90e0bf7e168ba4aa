import { apiQuery, useQuery } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/tasks";
import { Callout } from "@/ui";

/** Names the tools that the model called and of which devart has no call. */
export function UnrecordedTools({ taskId }: { taskId: string }) {
  const tools = useQuery(apiQuery("/api/tasks/{id}/why", { path: { id: taskId } })).data?.unrecorded_tools ?? [];
  if (tools.length === 0) return null;
  return (
    <Callout tone="person" title={spelledOut(texts.unrecordedTools(tools.map(({ tool }) => tool)))}>
      {tools.map(({ tool, explanation }) => (
        <p key={tool}>{spelledOut(explanation)}</p>
      ))}
    </Callout>
  );
}
