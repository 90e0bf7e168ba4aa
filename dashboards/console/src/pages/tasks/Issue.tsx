import { texts } from "@/texts/proposals";
import { Async, Badge, ErrorState, ErrorText, ShortId, Skeleton } from "@/ui";
import { IssueFacts, ProposedChange, useProposal } from "@/ui/proposal";
import type { Task } from "./task";
import { useIssue, useReadsCode } from "./use-issue";

/** The GitHub issue that a conversation is about, if any. */
export function Issue({ task }: { task: Task }) {
  const { issue, error, refetch } = useIssue(task);
  if (!issue) return error && <ErrorState error={error} retry={() => void refetch()} />;
  return (
    <section aria-label={texts.issue} className="rounded border bg-surface p-3">
      <IssueFacts issue={issue} />
    </section>
  );
}

/** A turn's proposal and its outcome. */
export function Proposal({ id, state }: { id: string; state: string | undefined }) {
  const isRestricted = !useReadsCode();
  const query = useProposal(isRestricted ? null : id, state);
  if (isRestricted) return <p className="text-sm text-muted">{texts.restricted}</p>;
  return (
    <Async query={query} skeleton={<Skeleton height={240} />}>
      {(loaded) => {
        const { state, commit, error } = loaded.proposal;
        return (
          <div className="flex flex-col gap-4">
            <div className="flex items-center gap-2 text-sm text-muted">
              <Badge tone={state === "published" ? "green" : "neutral"}>{texts.states[state] ?? state}</Badge>
              {commit && state === "published" && (
                <>
                  {texts.commit} <ShortId id={commit} short={commit.slice(0, 7)} />
                </>
              )}
            </div>
            {error && <ErrorText error={error} />}
            <ProposedChange {...loaded} />
          </div>
        );
      }}
    </Async>
  );
}
