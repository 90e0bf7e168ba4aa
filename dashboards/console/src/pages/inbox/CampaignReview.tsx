import { ChevronDown, ChevronUp } from "lucide-react";
import { useState } from "react";
import { type DetailsProps, Page, useCommands, useOpen, useSearch, useSetSearch } from "@/app";
import { texts } from "@/texts/campaigns";
import { Async, Button, Callout, EmptyState, IconButton, mayLose } from "@/ui";
import { type Campaign, useCampaign, useNamedCampaign } from "@/ui/campaign";
import { type Diff, groupOf, neighborsOf, waitingDiffs } from "./diff-queue";
import { DiffGroup } from "./DiffGroup";
import { PaneBar } from "./ItemPane";
import { useVotes } from "./use-votes";

/** The value of `?item=` after the last decision. Otherwise it is the id of an approval. */
const END = "end";

/** The waiting diffs of a campaign, one after another. */
export default function CampaignReview({ id }: DetailsProps) {
  return <Async query={useCampaign(id)}>{(it) => it && <Queue campaign={it} />}</Async>;
}

/** The same for all runs of a campaign. `id` is its name. */
export function NamedCampaignReview({ id }: DetailsProps) {
  return <Async query={useNamedCampaign(id)}>{(it) => <Queue campaign={it} />}</Async>;
}

function Queue({ campaign }: { campaign: Campaign }) {
  const { item = END } = useSearch();
  const setSearch = useSetSearch();
  const [voted, setVoted] = useState<ReadonlySet<string>>(new Set());
  const [isApart, setApart] = useState(false);
  const diffs = waitingDiffs(campaign.assignments, voted);

  // A group is fixed when it opens. An equal change that arrives later does not join it.
  const key = `${item} ${String(isApart)}`;
  const [group, setGroup] = useState({ key: "", diffs: [] as Diff[] });
  if (group.key !== key) setGroup({ key, diffs: groupOf(diffs, item, isApart) });
  const { next, previous } = neighborsOf(diffs, group.diffs, isApart);
  const show = (diff: Diff | undefined) => diff && setSearch({ item: diff.approvalId });
  const back = () => setSearch({ item: undefined });

  const votes = useVotes((ids) => {
    setVoted(new Set([...voted, ...ids]));
    const isStillShown = group.diffs.some((it) => ids.includes(it.approvalId));
    if (isStillShown) setSearch({ item: next?.approvalId ?? END });
  });
  const failures = votes.results.filter((it) => !it.isSent);
  const grouping = isApart ? texts.regroup : group.diffs.length > 1 && texts.separate;
  const regroup = () => void mayLose().then((may) => may && setApart(!isApart));
  const isInSight = useOpen().current === null;
  useCommands([
    isInSight && { title: texts.next, keys: "j", run: () => show(next) },
    isInSight && { title: texts.previous, keys: "k", run: () => show(previous) },
    isInSight && { title: texts.back, keys: "escape", run: back },
    isInSight &&
      grouping !== false && { title: grouping, keys: "u", run: regroup },
  ]);

  const nothing = (
    <EmptyState
      title={item !== END ? texts.gone : next ? texts.waiting(diffs.length) : texts.allReviewed}
      action={
        <Button keys={next ? "j" : "escape"} onClick={next ? () => show(next) : back}>
          {next ? texts.next : texts.back}
        </Button>
      }
    >
      {item !== END && texts.goneBody}
    </EmptyState>
  );
  const blocked = !next && texts.allReviewed;
  return (
    <Page bare title={texts.reviewTitle(campaign.workflow)}>
      <div data-flush className="flex min-h-0 grow flex-col bg-surface">
        <PaneBar
          place={diffs.length > 0 ? texts.waiting(diffs.length) : ""}
          outcome={votes.last}
          back={back}
          backLabel={texts.back}
          fill={null}
        >
          {grouping && (
            <Button kind="quiet" size="sm" keys="u" onClick={regroup}>
              {grouping}
            </Button>
          )}
          <span className="flex">
            <IconButton
              size="sm"
              icon={ChevronUp}
              label={texts.previous}
              keys="k"
              blocked={blocked}
              onClick={() => show(previous)}
            />
            <IconButton
              size="sm"
              icon={ChevronDown}
              label={texts.next}
              keys="j"
              blocked={blocked}
              onClick={() => show(next)}
            />
          </span>
        </PaneBar>
        {campaign.merge_order && diffs.length > 0 && (
          <div className="shrink-0 px-3 pt-2 sm:px-6">
            <Callout tone="person" title={texts.order.alsoMerges} />
          </div>
        )}
        {failures.length > 0 && (
          <div className="scroll-slim max-h-40 shrink-0 overflow-y-auto px-3 pt-2 sm:px-6">
            <Callout tone="failed" title={texts.notSent(failures.length, votes.results.length)}>
              {failures.map(({ item, repository, text }) => (
                <p key={item.id}>{`${repository}: ${text}`}</p>
              ))}
            </Callout>
          </div>
        )}
        <DiffGroup
          key={group.key}
          diffs={group.diffs.filter((it) => !voted.has(it.approvalId))}
          waiting={diffs}
          merges={campaign.merge_order !== null}
          show={(id) => setSearch({ item: id })}
          votes={votes}
          nothing={nothing}
        />
      </div>
    </Page>
  );
}
