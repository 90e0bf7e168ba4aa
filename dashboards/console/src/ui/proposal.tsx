import { queryOptions, useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { api } from "@/api/client";
import { apiQuery } from "@/api/queries";
import type { Schemas } from "@/api/types";
import { safeUrl } from "@/lib/format";
import { spelledOut } from "@/lib/hidden";
import { EntityLink } from "@/routing/links";
import { texts } from "@/texts/proposals";
import { Badge } from "./badge";
import { KeyValues } from "./card";
import { Money } from "./money";

/**
 * A proposal and the code that shows it, which arrive together. It can have megabytes, so only another
 * `version`, such as its state or its approval, reloads it.
 */
export function proposalQuery(id: string | null, version?: string) {
  const path = { id: id ?? "" };
  return queryOptions({
    queryKey: [...apiQuery("/api/proposals/{id}", { path }).queryKey, version],
    queryFn: async ({ signal }) => {
      const [proposal, { Review, SameChange, noteOf }] = await Promise.all([api.get("/api/proposals/{id}", { path, signal }), import("./review")]);
      return { proposal, Review, SameChange, noteOf };
    },
    enabled: id !== null,
    staleTime: Infinity,
    gcTime: 0,
    structuralSharing: false,
  });
}

export function useProposal(id: string | null, version?: string) {
  return useQuery(proposalQuery(id, version));
}

export type LoadedProposal = NonNullable<ReturnType<typeof useProposal>["data"]>;

/** A proposal outside the inbox, where it is only read. */
export function ProposedChange({ proposal, Review }: LoadedProposal) {
  return <Review proposal={proposal} />;
}

/** An issue or an assignment, its pull request, and the cost of all its turns. */
export function IssueFacts({ issue, opensPull = false }: { issue: Schemas["Issue"]; opensPull?: boolean }) {
  return (
    <KeyValues
      items={[
        [
          issue.number ? texts.issue : texts.assignment,
          <span>
            <IssueLink issue={issue} /> {spelledOut(issue.title)}
          </span>,
        ],
        issue.host === "github" && [
          texts.pull,
          opensPull ? (
            texts.opensPull
          ) : issue.pull_number ? (
            <PullLink number={issue.pull_number} url={issue.pull_url} state={issue.pull_state} />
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

/** Leads to the issue on GitHub, or to the assignment. */
export function IssueLink({ issue: { repository, number, url, assignment_id } }: { issue: Schemas["Issue"] }) {
  if (number) return <Link to={url}>{`${repository}#${number}`}</Link>;
  if (!assignment_id) return repository;
  return (
    <EntityLink kind="assignment" id={assignment_id} asPage className="text-accent-ink underline">
      {repository}
    </EntityLink>
  );
}

/** Outside GitHub, a branch stands for the pull request, and has no number. */
export function PullLink({ number, url, state }: { number: number | null; url: string | null; state: string | null }) {
  return (
    <span className="flex flex-wrap items-center gap-2">
      {(number ?? url) && <Link to={url}>{number ? `#${number}` : texts.onRemote}</Link>}
      {state && <Badge tone={state === "merged" ? "green" : "neutral"}>{texts.pullStates[state] ?? state}</Badge>}
    </span>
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
