import { api } from "@/api";
import { EntityLink } from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/costs";
import {
  Button,
  Card,
  type Column,
  ErrorState,
  formatCount,
  Mark,
  Money,
  Skeleton,
  Table,
  Time,
  Tooltip,
  useAction,
  useConfirm,
} from "@/ui";
import { useState } from "react";
import type { Outlier } from "./types";

/** So many at first: the latest are what people ask about. */
const FIRST = 5;

/** Tasks that cost far more than others of their kind. */
export function Outliers() {
  const [showsAll, setShowsAll] = useState(false);
  const outliers = useList("/api/analytics/outliers");
  const rows = showsAll ? outliers.rows : outliers.rows.slice(0, FIRST);
  const hasMore = rows.length < outliers.rows.length || outliers.hasMore;
  const showMore = () => (showsAll ? outliers.loadMore() : setShowsAll(true));
  return (
    <Card flush title={texts.outliers}>
      {outliers.error ? (
        <ErrorState error={outliers.error} retry={outliers.retry} />
      ) : outliers.isLoading ? (
        <div className="p-4">
          <Skeleton height={72} />
        </div>
      ) : rows.length === 0 ? (
        <p className="px-4 pb-4 text-sm text-muted">{texts.noOutliers}</p>
      ) : (
        <Table
          caption={texts.outliersHint}
          columns={columns}
          rows={rows}
          rowKey={(it) => it.task_id}
        />
      )}
      {hasMore && (
        <div className="border-t p-2">
          <Button size="sm" kind="quiet" isBusy={outliers.isLoadingMore} onClick={showMore}>
            {texts.showMore}
          </Button>
        </div>
      )}
    </Card>
  );
}

const columns: Column<Outlier>[] = [
  {
    id: "task",
    header: texts.task,
    width: "100%",
    phone: "title",
    cell: ({ task_id, title }) => (
      <span className="flex min-w-0">
        {title ? (
          <EntityLink kind="task" id={task_id}>
            {title}
          </EntityLink>
        ) : (
          <span className="text-muted">{texts.goneTask}</span>
        )}
      </span>
    ),
  },
  {
    id: "kind",
    header: texts.kind,
    width: "auto",
    cell: ({ kind }) => <span className="block max-w-48 truncate text-muted">{kind}</span>,
  },
  {
    id: "cost",
    header: texts.cost,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: ({ cost_usd, usual_usd }) => (
      <span className="whitespace-nowrap">
        <Money usd={cost_usd} />
        {usual_usd > 0 && (
          <span className="text-muted"> {texts.times(formatCount(round(cost_usd / usual_usd)))}</span>
        )}
      </span>
    ),
  },
  {
    id: "usual",
    header: texts.usual,
    width: "auto",
    align: "right",
    cell: ({ usual_usd }) => <Money usd={usual_usd} />,
  },
  {
    id: "flagged",
    header: texts.flagged,
    width: "auto",
    align: "right",
    cell: ({ flagged_at }) => <Time at={flagged_at} />,
  },
  {
    id: "accept",
    header: "",
    width: "auto",
    align: "right",
    phone: "detail",
    cell: (outlier) => <Accept outlier={outlier} />,
  },
];

const round = (factor: number) => (factor < 10 ? Math.round(factor * 10) / 10 : Math.round(factor));

/** Says that a cost is as it should be; or that somebody has. */
function Accept({ outlier }: { outlier: Outlier }) {
  const confirm = useConfirm();
  const accept = useAction({
    run: (reason: string, key) =>
      api.post("/api/tasks/{id}/unflag", { path: { id: outlier.task_id }, body: { reason }, key }),
    touches: ["analytics", "tasks"],
    done: texts.accepted,
  });
  if (outlier.ended_at) {
    const word = outlier.ended_by ? texts.ended : texts.costCorrected;
    return (
      <Tooltip text={outlier.reason ?? word}>
        <span>
          <Mark state="done" label={word} />
        </span>
      </Tooltip>
    );
  }
  if (!outlier.title) return null;
  const title = outlier.title.slice(0, 100);
  const ask = async () => {
    const asked = await confirm({
      title: texts.acceptTitle(title),
      body: texts.acceptBody,
      action: texts.acceptAction,
      isHarmless: true,
      ask: { label: texts.acceptReason },
    });
    if (asked) accept.start(asked.answer);
  };
  return (
    <Button
      size="sm"
      needs="supervisor"
      isBusy={accept.isBusy}
      aria-label={`${texts.acceptAction}: ${title}`}
      onClick={() => void ask()}
    >
      {texts.accept}
    </Button>
  );
}
