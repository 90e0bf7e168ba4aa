import { type ComponentProps, useMemo } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { FilterBar, Page, PageLink, useFilters, value } from "@/app";
import { devartCommand, safeUrl } from "@/lib/format";
import { useList } from "@/live";
import { texts } from "@/texts/issues";
import { Async, type Column, Count, DataTable, EmptyState, Mark, Money, Table, Time } from "@/ui";

type Issue = Schemas["ListedIssue"];

const TOTALS_POLL_MS = 60_000;
const MARKS: Record<string, ComponentProps<typeof Mark>["state"]> = {
  queued: "queued",
  working: "working",
  needs_approval: "person",
  in_review: "waiting",
  merged: "done",
  failed: "failed",
};

/** The issues that agents have worked on. A row opens its current turn. */
export default function IssuesPage() {
  const filters = useFilters({ repository: value(texts.repository) });
  const issues = useList("/api/issues", { query: filters.values });
  const rows = useMemo(() => issues.rows.map((it) => ({ ...it, id: it.task_id })), [issues.rows]);
  const rule = devartCommand("github", "rules", "set", "acme/app", "--event", "work", "--capability", "coding");
  return (
    <Page title={texts.title}>
      <Totals />
      <FilterBar filters={filters} />
      <DataTable
        list={{ ...issues, rows }}
        columns={columns}
        opens="task"
        label={texts.title}
        empty={
          <EmptyState title={texts.none} command={rule}>
            {texts.noneBody}
          </EmptyState>
        }
      />
    </Page>
  );
}

function Totals() {
  const totals = useQuery({ ...apiQuery("/api/issues/totals"), refetchInterval: TOTALS_POLL_MS });
  return (
    <Async query={totals}>
      {({ items }) =>
        items.length > 0 && (
          <div className="scroll-slim max-h-60 shrink-0 overflow-y-auto rounded border bg-surface">
            <Table columns={totalColumns} rows={items} rowKey={(it) => it.repository} caption={texts.totals} />
          </div>
        )
      }
    </Async>
  );
}

function PullLink({ issue: { pull_number, pull_url } }: { issue: Issue }) {
  if (!pull_number) return null;
  return (
    <a href={safeUrl(pull_url)} target="_blank" rel="noreferrer" className="text-accent-ink hover:underline">
      #{pull_number}
    </a>
  );
}

const columns: Column<Issue>[] = [
  { id: "issue", header: texts.issue, width: "minmax(200px, 1fr)", phone: "title", cell: (it) => <span className="truncate">{`#${it.number} ${it.title}`}</span> },
  { id: "repository", header: texts.repository, width: "180px", from: 820, phone: "detail", cell: (it) => <span className="truncate">{it.repository}</span> },
  {
    id: "state",
    header: texts.state,
    width: "150px",
    phone: "detail",
    cell: ({ state }) => <Mark state={MARKS[state] ?? "off"} label={texts.states[state] ?? state} />,
  },
  { id: "pull", header: texts.pull, width: "100px", cell: (it) => <PullLink issue={it} /> },
  { id: "turns", header: texts.turns, width: "70px", from: 1000, align: "right", cell: (it) => <Count value={it.turns} /> },
  { id: "cost", header: texts.cost, width: "90px", align: "right", phone: "detail", cell: (it) => <Money usd={it.cost_usd} /> },
  { id: "started", header: texts.started, width: "110px", from: 1000, align: "right", cell: (it) => <Time at={it.created_at} /> },
];

const figure = { width: "auto", align: "right" } as const;

const totalColumns: Column<Schemas["RepositoryTotals"]>[] = [
  {
    id: "repository",
    header: texts.repository,
    width: "auto",
    phone: "title",
    cell: ({ repository }) => (
      <PageLink to="/issues" search={{ repository }}>
        {repository}
      </PageLink>
    ),
  },
  { ...figure, id: "issues", header: texts.title, cell: (it) => <Count value={it.issues} /> },
  { ...figure, id: "pulls", header: texts.pulls, cell: (it) => <Count value={it.pull_requests} /> },
  { ...figure, id: "merged", header: texts.merged, phone: "detail", cell: (it) => texts.share(it.merged, it.merged_share) },
  { ...figure, id: "cost", header: texts.cost, cell: (it) => <Money usd={it.cost_usd} /> },
  { ...figure, id: "per-merge", header: texts.perMerge, phone: "detail", cell: (it) => <Money usd={it.cost_per_merge_usd} /> },
];
