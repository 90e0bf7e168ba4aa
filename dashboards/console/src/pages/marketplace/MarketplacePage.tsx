import { Upload } from "lucide-react";
import { useMemo, useState } from "react";
import { FilterBar, Page, choice, search, useCommands, useFilters, useOpen, value } from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/marketplace";
import { Badge, Button, type Column, Count, DataTable, EmptyState, Money } from "@/ui";
import { formatShare, type Item, StatusBadge, Tags } from "./item";
import { PublishForm } from "./PublishForm";

const types = (["WORKFLOW", "AGENT"] as const).map((type) => ({
  value: type,
  label: texts.types[type],
}));

export default function MarketplacePage() {
  const filters = useFilters({
    q: search(texts.search),
    type: choice(texts.type, types),
    tag: value(texts.tag),
  });
  const found = useList("/api/marketplace", { query: filters.values });
  // Things are known by their name here: its versions have ids.
  const items = useMemo(
    () => ({ ...found, rows: found.rows.map((item) => ({ ...item, id: item.name })) }),
    [found],
  );
  const { open } = useOpen();
  const [isPublishing, setPublishing] = useState(false);
  useCommands([
    { title: texts.publish, keys: "c", needs: "supervisor", run: () => setPublishing(true) },
  ]);
  const publish = (
    <Button
      kind="primary"
      icon={Upload}
      needs="supervisor"
      keys="c"
      onClick={() => setPublishing(true)}
    >
      {texts.publish}
    </Button>
  );
  return (
    <Page title={texts.title} actions={publish}>
      <FilterBar filters={filters} views="marketplace" />
      <DataTable
        list={items}
        columns={columns}
        opens="item"
        label={texts.title}
        empty={
          <EmptyState title={texts.none} command={texts.noneCommand} action={publish}>
            {texts.noneBody}
          </EmptyState>
        }
      />
      {isPublishing && (
        <PublishForm onClose={() => setPublishing(false)} onDone={({ name }) => open("item", name)} />
      )}
    </Page>
  );
}

const columns: Column<Item>[] = [
  {
    id: "name",
    header: texts.name,
    width: "minmax(200px, 1fr)",
    phone: "title",
    sort: (item) => item.name,
    cell: (item) => (
      <span className="flex min-w-0 items-center gap-2">
        <span className="truncate font-medium">{item.name}</span>
        {item.type === "AGENT" && <Badge>{texts.types.AGENT}</Badge>}
        {item.status !== "active" && <StatusBadge status={item.status} />}
      </span>
    ),
  },
  {
    id: "about",
    header: texts.about,
    width: "minmax(200px, 2fr)",
    from: 900,
    phone: "detail",
    cell: (item) => (
      <span className="flex min-w-0 items-center gap-2">
        <span className="truncate text-muted">{item.description}</span>
        <Tags tags={item.tags.slice(0, 3)} />
      </span>
    ),
  },
  {
    id: "version",
    header: texts.version,
    width: "80px",
    align: "right",
    cell: (item) => item.version,
  },
  {
    id: "uses",
    header: texts.uses,
    width: "70px",
    align: "right",
    from: 700,
    sort: (item) => item.observed.uses,
    cell: (item) => <Count value={item.observed.uses} />,
  },
  {
    id: "failed",
    header: texts.failed,
    width: "60px",
    align: "right",
    sort: (item) => item.observed.failure_rate,
    cell: (item) => formatShare(item.observed.failure_rate),
  },
  {
    id: "usual",
    header: texts.usual,
    width: "90px",
    align: "right",
    sort: (item) => item.observed.p50_cost_usd,
    cell: (item) => <Money usd={item.observed.p50_cost_usd} />,
  },
  {
    id: "high",
    header: texts.high,
    width: "90px",
    align: "right",
    from: 1000,
    sort: (item) => item.observed.p95_cost_usd,
    cell: (item) => <Money usd={item.observed.p95_cost_usd} />,
  },
];
