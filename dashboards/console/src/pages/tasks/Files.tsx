import { Download } from "lucide-react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { Section } from "@/app";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/tasks";
import { Badge, ErrorState, formatSize, IconButton, useAction } from "@/ui";
import type { Task } from "./task";

const POLL_MS = 5_000;

/** A task's input and output files, if it has any. They are untrusted, so there is no preview. */
export function Files({ task: { id, status } }: { task: Task }) {
  const files = useQuery({
    ...apiQuery("/api/tasks/{id}/files", { path: { id } }),
    // Writing a file does not change the task.
    refetchInterval: status === "IN_PROGRESS" && POLL_MS,
  });
  if (!files.data) return files.error && <ErrorState error={files.error} retry={() => void files.refetch()} />;
  if (files.data.items.length === 0) return null;
  return (
    <Section title={texts.files.title}>
      <ul aria-label={texts.files.title} className="scroll-slim max-h-60 divide-y overflow-y-auto rounded border">
        {files.data.items.map((file) => (
          <Row key={file.id} taskId={id} file={file} />
        ))}
      </ul>
    </Section>
  );
}

function Row({ taskId, file }: { taskId: string; file: Schemas["TaskFile"] }) {
  // An invisible character could disguise the extension.
  const name = spelledOut(file.name);
  const download = useAction({
    run: () => api.download(name, "/api/tasks/{id}/files/{file_id}", { path: { id: taskId, file_id: file.id } }),
    touches: [],
  });
  return (
    <li className="flex items-center gap-3 py-1 pr-1 pl-3 text-sm">
      <span className="min-w-0 grow wrap-anywhere">{name}</span>
      <Badge>{file.kind === "input" ? texts.files.input : texts.files.output}</Badge>
      <span className="tabular w-16 shrink-0 text-right text-muted">{formatSize(file.size)}</span>
      <IconButton size="sm" icon={Download} label={texts.files.download(name)} isBusy={download.isBusy} onClick={() => download.start()} />
    </li>
  );
}
