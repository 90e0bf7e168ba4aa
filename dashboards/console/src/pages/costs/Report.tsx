import { type Schemas, useCan, useMe, writeJson } from "@/api";
import { useList } from "@/live";
import { texts } from "@/texts/costs";
import {
  Button,
  Card,
  type Column,
  Count,
  devartCommand,
  EmptyState,
  ErrorState,
  Input,
  Money,
  Select,
  Skeleton,
  Switch,
  Table,
} from "@/ui";
import { ProjectBudgets } from "./ProjectBudgets";
import type { Group, ReportChoice } from "./use-report";

type Row = Schemas["ReportRow"];

const groups = (["project", "user", "key", "customer", "model", "month", "tag"] as const).map((value) => ({
  value,
  label: texts.reportGroups[value],
}));

/** Spending by project, user, key, customer, model, month or tag. */
export function Report({ choice }: { choice: ReportChoice }) {
  const readsAll = useCan()("billing");
  const isMember = !!useMe()?.role;
  const { group, setGroup, tag, setTag, isAll, setAll, shown, query } = choice;
  const report = useList("/api/analytics/report", { query });
  return (
    <div className="flex flex-col gap-3 pb-4">
      <div className="flex flex-wrap items-center gap-3">
        <div className="w-32">
          <Select label={texts.by} options={groups} value={group} onChange={setGroup} />
        </div>
        {group === "tag" && (
          <div className="w-40">
            <Input aria-label={texts.tagName} placeholder={texts.exampleTag} value={tag} onChange={setTag} />
          </div>
        )}
        {readsAll && isMember && <Switch label={texts.allProjects} value={isAll} onChange={setAll} />}
      </div>
      <Card flush title={texts.spentBy(texts.reportGroups[group].toLowerCase())}>
        {report.error ? (
          <ErrorState error={report.error} retry={report.retry} />
        ) : report.isLoading ? (
          <div className="p-4">
            <Skeleton height={144} />
          </div>
        ) : report.rows.length === 0 ? (
          <EmptyState title={texts.nothing} command={devartCommand("costs", "--by", "project", "--days", "365")} needs="viewer" />
        ) : (
          <Table
            caption={texts.report}
            columns={[...shown.map((it) => nameColumn(it, it === group)), ...figures]}
            rows={report.rows}
            rowKey={(row) => writeJson([row.project, row.user_id, row.key_id, row.customer, row.model, row.month, row.tag])}
          />
        )}
        {report.hasMore && (
          <div className="border-t p-2">
            <Button size="sm" kind="quiet" isBusy={report.isLoadingMore} onClick={report.loadMore}>
              {texts.showMore}
            </Button>
          </div>
        )}
      </Card>
      <ProjectBudgets />
    </div>
  );
}

const nameColumn = (group: Group, isMain: boolean): Column<Row> => ({
  id: group,
  header: texts.reportGroups[group],
  width: isMain ? "100%" : "auto",
  phone: isMain ? "title" : "detail",
  cell: (row) => {
    const name = group === "user" ? (row.email ?? row.user_id) : row[group];
    return name ? <span className="truncate">{name}</span> : <span className="text-muted">{texts.noGroup(group)}</span>;
  },
});

const figures: Column<Row>[] = [
  { id: "calls", header: texts.calls, width: "auto", align: "right", cell: ({ calls }) => <Count value={calls} /> },
  {
    id: "spent",
    header: texts.spent,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: ({ spent_usd }) => <Money usd={spent_usd} />,
  },
];
