import { FileUp, Trash2 } from "lucide-react";
import { useEffect } from "react";
import { refetch } from "@/api";
import { FilterBar, useFilters, value } from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/knowledge";
import { Badge, Button, type Column, Count, DataTable, EmptyState, Time } from "@/ui";
import { type Document, DocumentMark } from "./document";
import { useRemoval } from "./use-removal";

const ASKED_MS = 3_000;

export function Documents({ importFiles }: { importFiles: () => void }) {
  const filters = useFilters({ source: value(texts.source) });
  const documents = useList("/api/knowledge", { query: filters.values });
  useRenewal(documents.rows.some(({ status }) => status === "PENDING"));
  return (
    <div className="flex min-h-80 grow flex-col gap-3">
      <FilterBar filters={filters} />
      <DataTable
        list={documents}
        columns={columns}
        opens="document"
        label={texts.documents}
        bulk={(rows, clear) => <Bulk rows={rows} clear={clear} />}
        empty={
          <EmptyState
            title={texts.none}
            command={texts.folderCommand}
            action={
              <Button icon={FileUp} needs="supervisor" onClick={importFiles}>
                {texts.importFiles}
              </Button>
            }
          >
            {texts.noneBody}
          </EmptyState>
        }
      />
    </div>
  );
}

/** Documents are in no table that is published: while some are being embedded, this asks again. */
function useRenewal(isNeeded: boolean): void {
  useEffect(() => {
    if (!isNeeded) return;
    const interval = setInterval(() => {
      if (!document.hidden) void refetch(["knowledge"]);
    }, ASKED_MS);
    return () => clearInterval(interval);
  }, [isNeeded]);
}

function Bulk({ rows, clear }: { rows: Document[]; clear: () => void }) {
  const { remove, isBusy } = useRemoval();
  return (
    <Button
      size="sm"
      icon={Trash2}
      needs="supervisor"
      isBusy={isBusy}
      onClick={() => void remove(rows).then((isSure) => isSure && clear())}
    >
      {texts.remove}
    </Button>
  );
}

const columns: Column<Document>[] = [
  {
    id: "title",
    header: texts.document,
    width: "minmax(200px, 2fr)",
    phone: "title",
    sort: ({ title }) => title,
    cell: ({ title, trust }) => (
      <span className="flex min-w-0 items-center gap-2">
        <span className="truncate">{title}</span>
        {trust === "external" && <Badge tone="amber">{texts.external}</Badge>}
      </span>
    ),
  },
  {
    id: "source",
    header: texts.source,
    width: "minmax(160px, 1.5fr)",
    from: 760,
    sort: ({ source }) => source,
    cell: ({ source }) => <span className="truncate text-muted">{source}</span>,
  },
  {
    id: "state",
    header: texts.state,
    width: "136px",
    phone: "detail",
    sort: ({ status }) => status,
    cell: ({ status }) => <DocumentMark status={status} />,
  },
  {
    id: "passages",
    header: texts.passages,
    width: "72px",
    align: "right",
    from: 640,
    sort: ({ passages }) => passages,
    cell: ({ passages }) => <Count value={passages} />,
  },
  {
    id: "updated",
    header: texts.updated,
    width: "92px",
    align: "right",
    phone: "detail",
    sort: ({ updated_at }) => updated_at,
    cell: ({ updated_at }) => <Time at={updated_at} />,
  },
];
