import { RotateCw, Trash2 } from "lucide-react";
import { useMemo } from "react";
import { choice, FilterBar, useFilters } from "@/app";
import { type RowOf, useList } from "@/live";
import { texts } from "@/texts/health";
import { Button, type Column, DataTable, EmptyState, Time } from "@/ui";
import { useBuried } from "./use-buried";
import { useHealth } from "./use-health";

type Message = Omit<RowOf<"/api/outbox">, "id"> & { id: string };

/** Messages that could not be delivered, and what to do about them. */
export function DeadLetters() {
  const topics = useHealth().data?.outbox.map(({ topic }) => topic) ?? [];
  const filters = useFilters({
    topic: choice(texts.topic, topics.map((value) => ({ value, label: value }))),
  });
  const found = useList("/api/outbox", { query: { buried: true, ...filters.values } });
  const messages = useMemo(
    () => ({ ...found, rows: found.rows.map((row) => ({ ...row, id: String(row.id) })) }),
    [found],
  );
  return (
    <div className="flex min-h-80 grow flex-col gap-3">
      <FilterBar filters={filters} />
      <DataTable
        list={{ ...messages, isFiltered: filters.isOn }}
        columns={columns}
        opens="message"
        label={texts.dead}
        bulk={(rows, clear) => <Bulk rows={rows} clear={clear} />}
        empty={
          <EmptyState title={texts.noDead} command={texts.noDeadCommand}>
            {texts.noDeadBody}
          </EmptyState>
        }
      />
    </div>
  );
}

function Bulk({ rows, clear }: { rows: Message[]; clear: () => void }) {
  const { replay, purge, isBusy } = useBuried();
  const buried = { ids: rows.map(({ id }) => Number(id)) };
  return (
    <>
      <Button
        size="sm"
        icon={RotateCw}
        isBusy={isBusy}
        onClick={() => {
          replay(buried);
          clear();
        }}
      >
        {texts.replay}
      </Button>
      <Button
        size="sm"
        icon={Trash2}
        isBusy={isBusy}
        onClick={() =>
          void purge(buried, texts.messages(rows.length)).then((isPurged) => isPurged && clear())
        }
      >
        {texts.purge}
      </Button>
    </>
  );
}

const columns: Column<Message>[] = [
  {
    id: "message",
    header: texts.message,
    width: "minmax(160px, 1fr)",
    phone: "title",
    cell: ({ topic, key }) => (
      <span className="truncate">
        <span className="font-mono text-xs">{topic}</span>{" "}
        <span className="text-muted">{key}</span>
      </span>
    ),
  },
  {
    id: "error",
    header: texts.error,
    width: "minmax(200px, 2fr)",
    phone: "detail",
    cell: ({ last_error }) => <span className="truncate text-muted">{last_error}</span>,
  },
  {
    id: "tried",
    header: texts.tried,
    width: "80px",
    align: "right",
    from: 800,
    cell: ({ attempt }) => texts.times(attempt),
  },
  {
    id: "made",
    header: texts.made,
    width: "84px",
    align: "right",
    phone: "detail",
    cell: ({ created_at }) => <Time at={created_at} />,
  },
];
