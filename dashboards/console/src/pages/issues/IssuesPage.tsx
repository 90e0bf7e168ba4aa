import { useMemo } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { AssignButton, FilterBar, Page, PageLink, useFilters, value } from "@/app";
import { devartCommand, safeUrl } from "@/lib/format";
import { useList } from "@/live";
import { texts } from "@/texts/issues";
import { Async, type Column, Count, DataTable, EmptyState, Mark, Money, Table, Time } from "@/ui";
import { issueMark } from "@/ui/issue-state";

type Issue = Schemas["ListedIssue"];

const TOTALS_POLL_MS = 60_000;

/** The issues and assignments that agents have worked on. A row opens its assignment, or an issue's current turn. */
export default function IssuesPage() {
  const filters = useFilters({ repository: value(texts.repository) });
  const issues = useList("/api/issues", { query: { ...filters.values, with_assignments: true } });
  const rows = useMemo(() => issues.rows.map((it) => ({ ...it, id: it.assignment_id ?? it.task_id })), [issues.rows]);
  const rule = devartCommand("github", "rules", "set", "acme/app", "--event", "work", "--capability", "coding", "--assignable");
  return (
    <Page title={texts.title} actions={<AssignButton isPrimary repository={filters.values.repository} />}>
      <Totals />
      <FilterBar filters={filters} />
      <DataTable
        list={{ ...issues, rows, isFiltered: filters.isOn }}
        columns={columns}
        opens={(it) => (it.assignment_id ? "assignment" : "task")}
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
  const totals = useQuery({ ...apiQuery("/api/issues/totals", { query: { with_assignments: true } }), refetchInterval: TOTALS_POLL_MS });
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
  { id: "issue", header: texts.issue, width: "minmax(200px, 1fr)", phone: "title", cell: (it) => <span className="truncate">{it.number ? `#${it.number} ${it.title}` : it.title}</span> },
  { id: "repository", header: texts.repository, width: "180px", from: 820, phone: "detail", cell: (it) => <span className="truncate">{it.repository}</span> },
  {
    id: "state",
    header: texts.state,
    width: "150px",
    phone: "detail",
    cell: ({ state }) => <Mark {...issueMark(state)} />,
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
  { ...figure, id: "issues", header: texts.count, cell: (it) => <Count value={it.issues} /> },
  { ...figure, id: "pulls", header: texts.pulls, cell: (it) => <Count value={it.pull_requests} /> },
  { ...figure, id: "merged", header: texts.merged, phone: "detail", cell: (it) => texts.share(it.merged, it.merged_share) },
  { ...figure, id: "cost", header: texts.cost, cell: (it) => <Money usd={it.cost_usd} /> },
  { ...figure, id: "per-merge", header: texts.perMerge, phone: "detail", cell: (it) => <Money usd={it.cost_per_merge_usd} /> },
];
