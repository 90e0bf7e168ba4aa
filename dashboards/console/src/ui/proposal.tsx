import { useQuery } from "@tanstack/react-query";
import { Download } from "lucide-react";
import type { ReactNode } from "react";
import { api } from "@/api/client";
import { apiQuery } from "@/api/queries";
import type { Schemas } from "@/api/types";
import { safeUrl } from "@/lib/format";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { useAction } from "./actions";
import { Badge } from "./badge";
import { Button } from "./button";
import { KeyValues } from "./card";
import { ExactText } from "./exact-text";
import { Money } from "./money";

/** A proposal and the diff viewer, which arrive together. It can have megabytes, so only another `state` reloads it. */
export function useProposal(id: string | null, state = "pending") {
  const path = { id: id ?? "" };
  return useQuery({
    queryKey: [...apiQuery("/api/proposals/{id}", { path }).queryKey, state],
    queryFn: async ({ signal }) => {
      const [proposal, { FilesDiff }] = await Promise.all([api.get("/api/proposals/{id}", { path, signal }), import("./diff")]);
      return { proposal, FilesDiff };
    },
    enabled: id !== null,
    staleTime: Infinity,
    gcTime: 0,
    structuralSharing: false,
  });
}

/** The agent's text as it wrote it, since Markdown could hide a part, and the diff. */
export function ProposedChange({ proposal, FilesDiff }: NonNullable<ReturnType<typeof useProposal>["data"]>) {
  const { task_id: id, patch_file_id: file, title, body, files } = proposal;
  const download = useAction({
    run: () => api.download("proposal.patch", "/api/tasks/{id}/files/{file_id}", { path: { id, file_id: file ?? "" } }),
    touches: [],
  });
  return (
    <>
      <section className="flex min-w-0 flex-col gap-2">
        <header className="flex items-center justify-between gap-2">
          <h2 className="text-sm font-medium">{texts.summary}</h2>
          {file && (
            <Button size="sm" icon={Download} isBusy={download.isBusy} onClick={() => download.start()}>
              {texts.download}
            </Button>
          )}
        </header>
        <ExactText action={[title, body].filter(Boolean).join("\n\n")} />
      </section>
      {files && <FilesDiff files={files} />}
    </>
  );
}

/** An issue, its pull request, and the cost of all its turns. */
export function IssueFacts({ issue, opensPull = false }: { issue: Schemas["Issue"]; opensPull?: boolean }) {
  const { pull_number: pull, pull_state: state } = issue;
  return (
    <KeyValues
      items={[
        [
          texts.issue,
          <span>
            <Link to={issue.url}>
              {issue.repository}#{issue.number}
            </Link>{" "}
            {spelledOut(issue.title)}
          </span>,
        ],
        [
          texts.pull,
          opensPull ? (
            texts.opensPull
          ) : pull ? (
            <span className="flex flex-wrap items-center gap-2">
              <Link to={issue.pull_url}>#{pull}</Link>
              {state && <Badge tone={state === "merged" ? "green" : "neutral"}>{texts.pullStates[state] ?? state}</Badge>}
            </span>
          ) : (
            texts.noPull
          ),
        ],
        issue.branch && [texts.branch, <code className="font-mono text-xs wrap-anywhere">{issue.branch}</code>],
        [
          texts.total,
          <span>
            <Money usd={issue.cost_usd} /> {texts.turns(issue.turns.length)}
          </span>,
        ],
      ]}
    />
  );
}

function Link({ to, children }: { to: string | null | undefined; children: ReactNode }) {
  const href = safeUrl(to);
  if (!href) return children;
  return (
    <a href={href} target="_blank" rel="noreferrer" className="rounded text-accent-ink underline">
      {children}
    </a>
  );
}
