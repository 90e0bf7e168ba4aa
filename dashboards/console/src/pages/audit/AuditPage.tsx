import { Download } from "lucide-react";
import { useMemo } from "react";
import { api, useCan, useMe, useProjects } from "@/api";
import { choice, entity, FilterBar, Page, PageLink, period, useFilters, useNames, useSearch, useSetSearch, value } from "@/app";
import { parsePeriod } from "@/lib/periods";
import { useList } from "@/live";
import { texts } from "@/texts/audit";
import { Button, type Column, DataTable, EmptyState, Switch, Time, Tooltip, useAction } from "@/ui";
import type { Change } from "./change";

type Row = Omit<Change, "id"> & { id: string };

const tables = Object.entries(texts.things)
  .map(([value, word]) => ({ value, label: word.charAt(0).toUpperCase() + word.slice(1) }))
  .sort((one, other) => one.label.localeCompare(other.label));

export default function AuditPage() {
  const actors = useNames("actor");
  const findActors = (words: string) => {
    const options = [...actors].map(([value, label]) => ({ value, label }));
    const wanted = words.trim().toLowerCase();
    return Promise.resolve(options.filter(({ label }) => label.toLowerCase().includes(wanted)));
  };
  const filters = useFilters({
    period: period(texts.when),
    actor: entity(texts.who, "actor", findActors),
    table_name: choice(texts.kind, tables),
    row_id: value(texts.row),
  });
  const project = useMe()?.project ?? "";
  const setSearch = useSetSearch();
  const mayReadAll = useCan()("installation");
  const hasOthers = useProjects().length > 1 || !mayReadAll;
  const isAll = useSearch().projects === "all" && mayReadAll;
  const { period: days, ...others } = filters.values;
  const query = { ...others, ...parsePeriod(days ?? "", Date.now()), all_projects: isAll || undefined };
  const found = useList("/api/audit", { query });
  const download = useAction({
    run: () =>
      api.download(`devart-audit-${isAll ? "all-projects" : project}.csv`, "/api/audit/csv", {
        query: { ...query, bom: true },
      }),
    touches: [],
    done: texts.exported,
  });
  const changes = useMemo(
    () => ({ ...found, rows: found.rows.map((row) => ({ ...row, id: String(row.id) })) }),
    [found],
  );
  return (
    <Page
      title={texts.title}
      actions={
        <>
          {mayReadAll && hasOthers && (
            <Switch label={texts.allProjects} value={isAll} onChange={(all) => setSearch({ projects: all ? "all" : undefined })} />
          )}
          <Button icon={Download} isBusy={download.isBusy} onClick={() => download.start()}>
            {texts.exportCsv}
          </Button>
        </>
      }
    >
      {hasOthers && !isAll && <p className="text-sm text-muted">{texts.coversOnly(project)}</p>}
      <FilterBar filters={filters} views="audit" />
      <DataTable
        list={changes}
        columns={isAll ? columns : columnsOfOneProject}
        opens="change"
        label={texts.title}
        empty={
          <EmptyState
            title={texts.none}
            command={texts.noneCommand}
            action={<PageLink to="/settings">{texts.toSettings}</PageLink>}
          >
            {texts.noneBody}
          </EmptyState>
        }
      />
    </Page>
  );
}

const columns: Column<Row>[] = [
  {
    id: "what",
    header: texts.what,
    width: "minmax(220px, 1.3fr)",
    phone: "title",
    cell: ({ summary }) => <Clipped text={summary} />,
  },
  {
    id: "changes",
    header: texts.changes,
    width: "minmax(200px, 1fr)",
    from: 760,
    cell: ({ changes }) => <Clipped text={changes ?? ""} />,
  },
  { id: "project", header: texts.project, width: "110px", phone: "detail", cell: ({ project }) => <Clipped text={project ?? ""} /> },
  {
    id: "who",
    header: texts.who,
    width: "minmax(120px, 0.7fr)",
    phone: "detail",
    cell: ({ actor_name }) => <Clipped text={actor_name} />,
  },
  {
    id: "when",
    header: texts.when,
    width: "84px",
    align: "right",
    phone: "detail",
    cell: ({ at }) => <Time at={at} />,
  },
];

const columnsOfOneProject = columns.filter(({ id }) => id !== "project");

function Clipped({ text }: { text: string }) {
  return (
    <Tooltip text={text}>
      <span className="truncate">{text}</span>
    </Tooltip>
  );
}
