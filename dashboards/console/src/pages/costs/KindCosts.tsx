import { type Schemas, useQuery } from "@/api";
import type { Period } from "@/lib/periods";
import { useList, wholeList } from "@/live";
import { texts } from "@/texts/costs";
import { Button, Card, type Column, Count, ErrorState, Money, Skeleton, Table } from "@/ui";

type Costs = Schemas["KindCosts"];

/** What tasks of each kind cost. */
export function KindCosts({ period }: { period: Period }) {
  const kinds = useList("/api/analytics/task-costs", { query: period });
  const usage = useQuery(wholeList("/api/analytics/service-usage", { query: { by: "kind", ...period } })).data;
  const withoutTask = usage?.find(({ kind }) => !kind)?.spent_usd ?? 0;
  return (
    <Card flush title={texts.kinds}>
      {kinds.error ? (
        <ErrorState error={kinds.error} retry={kinds.retry} />
      ) : kinds.isLoading ? (
        <div className="p-4">
          <Skeleton height={144} />
        </div>
      ) : kinds.rows.length === 0 ? (
        <p className="p-4 text-sm text-muted">{texts.noTasks}</p>
      ) : (
        <Table caption={texts.kinds} columns={columns} rows={kinds.rows} rowKey={(it) => it.kind} />
      )}
      {kinds.hasMore && (
        <div className="border-t p-2">
          <Button size="sm" kind="quiet" isBusy={kinds.isLoadingMore} onClick={kinds.loadMore}>
            {texts.showMore}
          </Button>
        </div>
      )}
      {withoutTask !== 0 && (
        <p className="flex justify-between gap-4 border-t px-4 py-2 text-sm">
          <span className="text-muted">{texts.withoutTask}</span> <Money usd={withoutTask} />
        </p>
      )}
    </Card>
  );
}

const money = (id: string, header: string, usd: (costs: Costs) => number): Column<Costs> => ({
  id,
  header,
  width: "auto",
  align: "right",
  cell: (costs) => <Money usd={usd(costs)} />,
});

const columns: Column<Costs>[] = [
  {
    id: "kind",
    header: texts.kind,
    width: "100%",
    phone: "title",
    cell: ({ kind }) => (
      <span className="block truncate" title={kind}>
        {kind}
      </span>
    ),
  },
  {
    id: "tasks",
    header: texts.count,
    width: "auto",
    align: "right",
    cell: ({ tasks }) => <Count value={tasks} />,
  },
  { ...money("total", texts.total, (it) => it.total_usd), phone: "detail" },
  { ...money("average", texts.average, (it) => it.average_usd), phone: "detail" },
  money("median", texts.median, (it) => it.p50_usd),
  money("p95", texts.p95, (it) => it.p95_usd),
  {
    id: "failed",
    header: texts.failed,
    width: "auto",
    align: "right",
    cell: ({ failed_percent }) => `${failed_percent}%`,
  },
  money("wasted", texts.wasted, (it) => it.wasted_usd),
];
