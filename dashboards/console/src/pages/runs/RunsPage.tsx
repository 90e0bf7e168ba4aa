import { FilterBar, Page, PageLink, choice, entity, useFilters } from "@/app";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { texts } from "@/texts/runs";
import {
  Badge,
  type Column,
  DataTable,
  Duration,
  EmptyState,
  Mark,
  Money,
  Time,
} from "@/ui";
import { runMark, runWord } from "@/ui/run-mark";
import { summaryOf } from "@/ui/variables";
import { loadVersions } from "@/ui/workflow-input";
import { useRuns } from "./use-runs";

type Run = Schemas["Run"];

const statuses = (["RUNNING", "PAUSED", "COMPLETED", "FAILED", "CANCELLED"] as const).map(
  (status) => ({ value: status, label: runWord(status), mark: <Mark state={runMark(status)} /> }),
);

export default function RunsPage() {
  const filters = useFilters({
    status: choice(texts.status, statuses),
    workflow_id: entity(texts.workflow, "workflow", loadVersions),
  });
  const runs = useRuns(filters.values);
  return (
    <Page title={texts.title}>
      <FilterBar filters={filters} views="runs" />
      <DataTable
        list={runs}
        columns={columns}
        opens="run"
        label={texts.title}
        rowTone={(run) => (run.status === "FAILED" ? "failed" : undefined)}
        empty={
          <EmptyState
            title={texts.none}
            demo
            action={<PageLink to="/workflows">{texts.toWorkflows}</PageLink>}
          >
            {texts.noneBody}
          </EmptyState>
        }
      />
    </Page>
  );
}

/** How it stands; one that waits for a person says so. */
function Standing({ run }: { run: Run }) {
  const query = { status: "AWAITING_APPROVAL", limit: 200 } as const;
  const asking = useQuery(apiQuery("/api/tasks", { query })).data?.items;
  if (run.status !== "RUNNING" || !asking?.some((task) => task.workflow_run_id === run.id)) {
    return <Mark state={runMark(run.status)} label={run.workflow} title={runWord(run.status)} />;
  }
  return (
    <span className="flex min-w-0 items-center gap-2">
      <Mark state="person" label={run.workflow} title={runWord(run.status)} />
      <span className="shrink-99 truncate text-xs text-person">{texts.asks}</span>
    </span>
  );
}

const columns: Column<Run>[] = [
  {
    id: "workflow",
    header: texts.workflow,
    width: "minmax(180px, 2fr)",
    phone: "title",
    cell: (run) => <Standing run={run} />,
  },
  {
    id: "version",
    header: texts.versionTitle,
    width: "100px",
    from: 900,
    cell: (run) =>
      run.trust === "external" ? (
        <Badge tone="amber">{texts.outsideShort}</Badge>
      ) : (
        <span className="text-faint">{texts.version(run.version)}</span>
      ),
  },
  {
    id: "variables",
    header: texts.variables,
    width: "minmax(160px, 3fr)",
    from: 760,
    cell: (run) => <span className="truncate text-muted">{summaryOf(run.variables)}</span>,
  },
  {
    id: "started",
    header: texts.started,
    width: "100px",
    align: "right",
    phone: "detail",
    cell: (run) => <Time at={run.started_at} />,
  },
  {
    id: "took",
    header: texts.took,
    width: "90px",
    align: "right",
    phone: "detail",
    cell: (run) => <Duration from={run.started_at} to={run.finished_at} />,
  },
  {
    id: "cost",
    header: texts.cost,
    width: "80px",
    align: "right",
    phone: "detail",
    cell: (run) => <Money usd={run.cost_usd} />,
  },
];
