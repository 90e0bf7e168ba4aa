import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { texts as inbox } from "@/texts/inbox";
import { texts } from "@/texts/proposals";
import { Async, Skeleton } from "@/ui";
import type { useProposal } from "@/ui/proposal";
import type { InboxItem } from "@/ui/waiting";
import { EditProposal } from "./EditProposal";

interface ProposalAskedProps {
  item: InboxItem;
  query: ReturnType<typeof useProposal>;
  /** Warnings and the policies that ask. */
  notices: ReactNode;
  facts: ReactNode;
  isEmbedded: boolean;
  /** With the approval that the user's own edit has made. */
  onEdited: (approvalId: string) => void;
}

const warning = (
  <p className="flex gap-2 text-xs text-person">
    <TriangleAlert aria-hidden className="size-4 shrink-0" />
    <span>
      {texts.warning}. <span className="text-muted">{texts.warningBody}</span>
    </span>
  </p>
);

/** A change to a repository that waits for approval. */
export function ProposalAsked({ item, query, notices, facts, isEmbedded, onEdited }: ProposalAskedProps) {
  const quorum = item.approval?.quorum ?? 1;
  return (
    <div className={isEmbedded ? "pb-4" : "px-3 pt-2 pb-4 sm:px-6 sm:pt-4"}>
      <Async query={query} skeleton={<Skeleton height={240} />}>
        {({ proposal, Review }) => (
          <Review
            proposal={proposal}
            request={{
              edit: item.decisions.includes("approve") && <EditProposal proposal={proposal} onEdited={onEdited} />,
              votes: quorum > 1 && <span>{inbox.voted(item.votes, quorum)}</span>,
              notices: (
                <>
                  {(proposal.files?.length !== 0 || proposal.merge_commit) && warning}
                  {notices}
                </>
              ),
              facts,
              isEmbedded,
              mayComment: item.decisions.includes("revise"),
            }}
          />
        )}
      </Async>
    </div>
  );
}
