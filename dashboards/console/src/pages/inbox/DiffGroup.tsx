import { type ReactNode, useState } from "react";
import { useQueries } from "@/api";
import { texts } from "@/texts/campaigns";
import { Async, Callout } from "@/ui";
import { type LoadedProposal, proposalQuery } from "@/ui/proposal";
import { policiesOf } from "@/ui/waiting";
import type { Diff } from "./diff-queue";
import { EarlyNote } from "./EarlyNote";
import { approvalQuery } from "./inbox";
import { ItemPane } from "./ItemPane";
import { PoliciesAsking } from "./PoliciesAsking";
import type { Begun } from "./use-draft";
import type { Shown, useVotes } from "./use-votes";

type Member = Shown & LoadedProposal & Pick<Diff, "assignmentId">;

interface DiffGroupProps {
  /** As they were when the group opened. */
  diffs: readonly Diff[];
  /** All that wait now. */
  waiting: readonly Diff[];
  /** A merge order stands. */
  merges: boolean;
  show: (approvalId: string) => void;
  votes: ReturnType<typeof useVotes>;
  /** Shown when none of them waits any longer. */
  nothing: ReactNode;
}

/** Equal changes. Their decisions appear only once every one of them can be shown. */
export function DiffGroup({ diffs, ...rest }: DiffGroupProps) {
  const [begun, setBegun] = useState<Begun | null>(null);
  // Under the inbox's key, each would be fetched again with every change of a task.
  const items = useQueries({
    queries: diffs.map(({ approvalId: id }) => ({
      ...approvalQuery(id),
      queryKey: ["shown", id],
      staleTime: Infinity,
    })),
  });
  const proposals = useQueries({
    queries: diffs.map((it) => proposalQuery(it.proposalId, it.approvalId)),
  });
  const missing = [...items, ...proposals].filter((it) => it.data === undefined);
  const failed = missing.filter((it) => it.isError);
  const members = diffs.flatMap(({ approvalId, repository, assignmentId }, at) => {
    const [item, loaded] = [items[at]?.data, proposals[at]?.data];
    const isCurrent = item && loaded?.proposal.approval_id === approvalId && loaded.proposal.files;
    return isCurrent ? [{ item, repository, assignmentId, ...loaded }] : [];
  });
  // The first one's decisions are offered, so it is one that the user may approve.
  const first = members.find((it) => it.item.decisions.includes("approve")) ?? members[0];
  if (missing.length > 0) {
    const refetch = () => failed.map((it) => it.refetch());
    const query = { data: undefined, error: failed[0]?.error, isError: failed.length > 0, refetch };
    return (
      <>
        <div className="p-4 sm:px-6">
          <Async query={query}>{() => null}</Async>
        </div>
        <EarlyNote note={begun} onChange={setBegun} />
      </>
    );
  }
  if (!first) {
    return (
      <>
        {rest.nothing}
        {begun && <EarlyNote note={begun} onChange={setBegun} isTooLate />}
      </>
    );
  }
  return <Pane key={first.item.id} first={first} equal={members.filter((it) => it !== first)} begun={begun} {...rest} />;
}

function Pane(props: { first: Member; equal: Member[]; begun: Begun | null } & Omit<DiffGroupProps, "diffs">) {
  const { first, equal, begun, waiting, merges, votes, show, nothing } = props;
  const waits = ({ item }: Member) => waiting.some((it) => it.approvalId === item.id);
  const others = equal.filter(waits);
  const left = equal.filter((it) => !waits(it));
  const all = [first, ...others];
  const next = waiting.find((it) => it.assignmentId === first.assignmentId);
  const newer = next ? { id: next.approvalId, proposalId: next.proposalId } : null;
  const notice = (
    <>
      {others.length > 0 && (
        <Callout tone="info" title={texts.sameChange(all.length)}>
          <p>{all.map((it) => it.repository).join(", ")}</p>
          <p className="text-muted">{texts.sameChangeBody}</p>
        </Callout>
      )}
      {left.length > 0 && <Callout tone="person" title={texts.leftGroup(left.map((it) => it.repository))} />}
    </>
  );
  const below = others.length > 0 && (
    <section aria-label={texts.others} className="flex flex-col gap-3 px-3 pb-4 sm:px-6">
      <h2 className="text-sm font-medium">{texts.others}</h2>
      {others.map(({ item, proposal, SameChange }) => (
        <SameChange key={item.id} proposal={proposal}>
          {item.approval && policiesOf(item).length > 0 && (
            <PoliciesAsking approval={item.approval} />
          )}
        </SameChange>
      ))}
    </section>
  );
  return (
    <ItemPane
      item={first.item}
      isBusy={votes.isBusy}
      answer={(answer) => votes.vote(answer, all)}
      show={show}
      outdated={!waits(first) && { newer, nothing }}
      group={{ ids: all.map((it) => it.item.id), merges, notice, below, begun }}
    />
  );
}
