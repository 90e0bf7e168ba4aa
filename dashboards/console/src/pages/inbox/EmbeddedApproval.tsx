import { useQuery } from "@/api";
import type { DetailsProps } from "@/app";
import { texts } from "@/texts/inbox";
import { Async, Skeleton } from "@/ui";
import { approvalQuery } from "./inbox";
import { ItemPane } from "./ItemPane";
import { useAnswers } from "./use-answers";

/** A pending approval with its decisions, on another page. */
export default function EmbeddedApproval({ id }: DetailsProps) {
  const query = useQuery(approvalQuery(id));
  const answers = useAnswers(() => undefined);
  return (
    <Async query={query} skeleton={<Skeleton height={240} />}>
      {(item) =>
        item ? (
          <ItemPane isEmbedded item={item} isBusy={answers.isBusy} answer={answers.answer} />
        ) : (
          <p className="text-sm text-muted">{answers.last ?? texts.gone}</p>
        )
      }
    </Async>
  );
}
