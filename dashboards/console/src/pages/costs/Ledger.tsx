import { Pencil } from "lucide-react";
import { useState } from "react";
import { api } from "@/api";
import { entity, EntityLink, EntityName, FilterBar, useFilters, useSearch } from "@/app";
import type { Period } from "@/lib/periods";
import { useList } from "@/live";
import { texts } from "@/texts/costs";
import {
  Badge,
  type Column,
  DataTable,
  EmptyState,
  formatCount,
  IconButton,
  Money,
  Time,
  Tooltip,
} from "@/ui";
import { chargeWord } from "@/ui/charge-word";
import { CorrectCharge } from "@/ui/correct-charge";
import { findTasks } from "@/ui/find-tasks";
import { usageText } from "./spending";
import type { LedgerEntry } from "./types";

/** Each amount that was held, spent, given back or corrected. */
export function Ledger({ period }: { period: Period }) {
  const filters = useFilters({
    service_id: entity(texts.service, "service", findServices),
    task_id: entity(texts.task, "task", findTasks),
  });
  const hasPeriod = useSearch().period !== undefined;
  const charges = useList("/api/charges", { query: { ...period, ...filters.values } });
  return (
    <div className="flex min-h-80 grow flex-col gap-3">
      <FilterBar filters={filters} />
      <DataTable
        compact
        list={{ ...charges, isFiltered: filters.isOn || hasPeriod }}
        columns={columns}
        label={texts.ledger}
        empty={
          <EmptyState title={texts.noCharges} demo>
            {texts.noChargesBody}
          </EmptyState>
        }
      />
    </div>
  );
}

async function findServices(words: string) {
  const { items } = await api.get("/api/services", { query: { limit: Infinity } });
  const wanted = words.trim().toLowerCase();
  return items
    .filter(({ name }) => name.toLowerCase().includes(wanted))
    .map(({ id, name }) => ({ value: id, label: name }));
}

const tones: Record<string, "violet" | "amber"> = { hold: "violet", overage: "amber" };

const columns: Column<LedgerEntry>[] = [
  {
    id: "time",
    header: texts.time,
    width: "84px",
    align: "right",
    phone: "detail",
    cell: ({ created_at }) => <Time at={created_at} />,
  },
  {
    id: "kind",
    header: texts.what,
    width: "116px",
    phone: "detail",
    cell: ({ kind, presumed }) =>
      presumed ? (
        <Badge tone="amber">{texts.presumed}</Badge>
      ) : (
        <Badge tone={tones[kind] ?? "neutral"}>{chargeWord(kind)}</Badge>
      ),
  },
  {
    id: "amount",
    header: texts.amount,
    width: "116px",
    align: "right",
    phone: "title",
    cell: ({ amount_usd }) => <Money usd={amount_usd} />,
  },
  {
    id: "service",
    header: texts.service,
    width: "minmax(140px, 1fr)",
    phone: "title",
    cell: (entry) => <Service entry={entry} />,
  },
  {
    id: "task",
    header: texts.task,
    width: "84px",
    from: 720,
    cell: ({ task_id }) => task_id && <EntityLink kind="task" id={task_id} />,
  },
  {
    id: "agent",
    header: texts.agent,
    width: "minmax(110px, 0.8fr)",
    from: 860,
    cell: ({ agent_id }) =>
      agent_id && (
        <EntityLink kind="agent" id={agent_id}>
          <EntityName kind="agent" id={agent_id} />
        </EntityLink>
      ),
  },
  {
    id: "usage",
    header: texts.usage,
    width: "minmax(140px, 1.2fr)",
    from: 1000,
    cell: ({ usage, reason }) => {
      const text = reason ?? usageText(usage, formatCount);
      return (
        <Tooltip text={text}>
          <span className="truncate text-muted">{text}</span>
        </Tooltip>
      );
    },
  },
  {
    id: "correct",
    header: "",
    width: "32px",
    align: "right",
    from: 0,
    cell: (entry) => <Correct entry={entry} />,
  },
];

function Service({ entry }: { entry: LedgerEntry }) {
  return (
    <span className="flex min-w-0 items-center gap-1">
      <EntityLink kind="service" id={entry.service_id}>
        {entry.service}
      </EntityLink>
      {entry.delegated_from && (
        <span className="truncate text-xs text-muted">
          {texts.insteadOf} <EntityName kind="service" id={entry.delegated_from} />
        </span>
      )}
    </span>
  );
}

/** What was spent can be corrected; what was held or given back cannot. */
function Correct({ entry }: { entry: LedgerEntry }) {
  const [isOpen, setOpen] = useState(false);
  if (entry.kind !== "settle" && entry.kind !== "overage") return null;
  return (
    <>
      <IconButton
        size="sm"
        icon={Pencil}
        label={texts.correctAction}
        needs="admin"
        onClick={() => setOpen(true)}
      />
      {isOpen && <CorrectCharge entry={entry} onClose={() => setOpen(false)} />}
    </>
  );
}
