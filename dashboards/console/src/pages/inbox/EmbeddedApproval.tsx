import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import type { DetailsProps } from "@/app";
import { Async, Skeleton } from "@/ui";
import { approvalQuery } from "./inbox";
import { ItemPane } from "./ItemPane";
import { useAnswers } from "./use-answers";
import { useShown } from "./versions";

/** The waiting diff of an assignment with its decisions, or else `children`. It never turns into another by itself. */
export default function EmbeddedApproval({ id, children }: DetailsProps) {
  const turns = useQuery(apiQuery("/api/assignments/{id}", { path: { id } })).data?.turns;
  const waiting = turns?.find((it) => it.proposal_state === "pending" && it.approval_id);
  const waitingId = waiting?.approval_id ?? null;
  const [seenId, see] = useState(waitingId);
  const [answeredId, setAnswered] = useState<string | null>(null);
  // Once the user's own decision has ended a diff, the next one replaces nothing.
  const isFree = seenId === null || (seenId === answeredId && waitingId === null);
  if (isFree && seenId !== waitingId) see(waitingId);

  const query = useQuery({ ...approvalQuery(seenId ?? ""), enabled: seenId !== null });
  const { shown, isCurrent } = useShown(seenId, query.data);
  const answers = useAnswers((item) => setAnswered(item.id));
  const newer = waitingId !== null && waitingId !== seenId ? { id: waitingId, proposalId: waiting?.proposal_id ?? null } : null;
  // It was replaced before it could be shown.
  if (!shown && query.data === null && newer) see(newer.id);
  if (seenId === null) return children;
  return (
    <Async query={query} skeleton={<Skeleton height={240} />}>
      {() =>
        shown ? (
          <ItemPane
            key={shown.id}
            isEmbedded
            item={shown}
            isBusy={answers.isBusy}
            answer={answers.answer}
            show={see}
            outdated={(!isCurrent || waitingId !== seenId) && { newer, nothing: children }}
          />
        ) : (
          children
        )
      }
    </Async>
  );
}
