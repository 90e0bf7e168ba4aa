import { type ReactNode, useState } from "react";
import { EntityLink, useNames } from "@/app";
import type { Period } from "@/lib/periods";
import { unitWords } from "@/lib/units";
import { useList } from "@/live";
import { texts } from "@/texts/costs";
import {
  Bar,
  Button,
  Card,
  type Column,
  Count,
  EmptyState,
  ErrorState,
  Money,
  partOf,
  Select,
  Skeleton,
  Table,
} from "@/ui";
import type { Usage } from "./types";

type Group = keyof typeof texts.groups;

interface BreakdownProps {
  period: Period;
  /** By what it can be divided; the first to begin with. */
  groups: readonly [Group, ...Group[]];
}

/** Who or what the money of a period went to. */
export function Breakdown({ period, groups }: BreakdownProps) {
  const [by, setBy] = useState<Group>(groups[0]);
  const usage = useList("/api/analytics/service-usage", { query: { by, ...period } });
  // By unit there are quantities beside the money, which is one row for all.
  const rows = by === "unit" ? usage.rows.filter(({ unit }) => unit) : usage.rows;
  const most = Math.max(...rows.map((row) => row.spent_usd), 0);
  return (
    <Card
      flush
      title={by === "unit" ? texts.used : texts.spentBy(texts.groups[by].toLowerCase())}
      actions={
        <div className="w-32">
          <Select
            label={texts.by}
            options={groups.map((value) => ({ value, label: texts.groups[value] }))}
            value={by}
            onChange={setBy}
          />
        </div>
      }
    >
      {usage.error ? (
        <ErrorState error={usage.error} retry={usage.retry} />
      ) : usage.isLoading ? (
        <div className="p-4">
          <Skeleton height={144} />
        </div>
      ) : rows.length === 0 ? (
        <EmptyState title={texts.nothing} demo />
      ) : (
        <Table
          caption={texts.groups[by]}
          columns={by === "unit" ? quantities : columnsOf(by, most)}
          rows={rows}
          rowKey={(row) => [row.service_id, row.agent_id, row.workflow_id, row.kind, row.unit, row.day].join(" ")}
        />
      )}
      {usage.hasMore && (
        <div className="border-t p-2">
          <Button size="sm" kind="quiet" isBusy={usage.isLoadingMore} onClick={usage.loadMore}>
            {texts.showMore}
          </Button>
        </div>
      )}
    </Card>
  );
}

const quantities: Column<Usage>[] = [
  {
    id: "unit",
    header: texts.groups.unit,
    width: "auto",
    phone: "title",
    cell: ({ unit }) => unitWords(unit ?? ""),
  },
  {
    id: "quantity",
    header: texts.quantity,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: ({ quantity }) => <Count value={quantity} />,
  },
];

const columnsOf = (by: Group, most: number): Column<Usage>[] => [
  {
    id: "name",
    header: texts.groups[by],
    width: "100%",
    phone: "title",
    cell: (usage) => <span className="flex min-w-0 truncate">{nameOf(by, usage)}</span>,
  },
  {
    id: "share",
    header: texts.share,
    width: "auto",
    cell: ({ spent_usd }) => (
      <span aria-hidden>
        <Bar className="w-32">
          <span className="bg-accent" style={partOf(spent_usd, most)} />
        </Bar>
      </span>
    ),
  },
  {
    id: "calls",
    header: texts.calls,
    width: "auto",
    align: "right",
    cell: ({ calls }) => <Count value={calls} />,
  },
  {
    id: "spent",
    header: texts.spent,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: ({ spent_usd }) => <Money usd={spent_usd} />,
  },
];

function nameOf(by: Group, usage: Usage): ReactNode {
  const nobody = <span className="text-muted">{texts.without[by]}</span>;
  const linked = { service: usage.service_id, agent: usage.agent_id, workflow: usage.workflow_id };
  const name = usage[by];
  const id = by in linked ? linked[by as keyof typeof linked] : null;
  if (!id) return name ?? nobody;
  return (
    <EntityLink kind={by} id={id}>
      {by === "workflow" ? <Version id={id} name={name} /> : name}
    </EntityLink>
  );
}

/** Each version of a workflow has a row of its own. */
function Version({ id, name }: { id: string; name: ReactNode }) {
  return useNames("workflow").get(id) ?? name;
}
