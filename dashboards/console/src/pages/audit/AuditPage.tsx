import { useMemo } from "react";
import { Actor, choice, entity, FilterBar, Page, PageLink, useFilters, useNames, value } from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/audit";
import { type Column, DataTable, EmptyState, Time, Tooltip } from "@/ui";
import { type Change, summaryOf } from "./change";
import { Thing } from "./Thing";

type Row = Omit<Change, "id"> & { id: string };

const tables = Object.entries(texts.things).map(([value, word]) => ({
  value,
  label: word.charAt(0).toUpperCase() + word.slice(1),
}));

export default function AuditPage() {
  const actors = useNames("actor");
  const findActors = (words: string) => {
    const options = [...actors].map(([value, label]) => ({ value, label }));
    const wanted = words.trim().toLowerCase();
    return Promise.resolve(options.filter(({ label }) => label.toLowerCase().includes(wanted)));
  };
  const filters = useFilters({
    actor: entity(texts.who, "actor", findActors),
    table_name: choice(texts.kind, tables),
    row_id: value(texts.row),
  });
  const found = useList("/api/audit", { query: filters.values });
  const changes = useMemo(
    () => ({ ...found, rows: found.rows.map((row) => ({ ...row, id: String(row.id) })) }),
    [found],
  );
  return (
    <Page title={texts.title}>
      <FilterBar filters={filters} views="audit" />
      <DataTable
        list={changes}
        columns={columns}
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
    width: "minmax(220px, 1fr)",
    phone: "title",
    cell: (change) => <Thing change={change} />,
  },
  {
    id: "changes",
    header: texts.changes,
    width: "minmax(200px, 1.5fr)",
    from: 760,
    cell: (change) => {
      const summary = summaryOf(change);
      return (
        <Tooltip text={summary}>
          <span className="truncate text-muted">{summary}</span>
        </Tooltip>
      );
    },
  },
  {
    id: "who",
    header: texts.who,
    width: "minmax(120px, 0.6fr)",
    phone: "detail",
    cell: ({ actor }) => (
      <span className="truncate">
        <Actor who={actor} />
      </span>
    ),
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
