import { Pencil } from "lucide-react";
import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { Page } from "@/app";
import { texts } from "@/texts/rate-limits";
import { Async, Button, Card, type Column, EmptyState, IconButton, Skeleton, Table } from "@/ui";
import { measures, type RateLimit, roleFor } from "./rate-limits";
import { RateLimitForm } from "./RateLimitForm";

const POLL_MS = 5_000;

/** The gateway's rate limits and their usage. */
export default function RateLimitsPage() {
  const limits = useQuery({ ...apiQuery("/api/rate-limits"), refetchInterval: POLL_MS });
  const [form, setForm] = useState<{ limit?: RateLimit } | null>(null);
  const add = (
    <Button needs="admin" onClick={() => setForm({})}>
      {texts.set}
    </Button>
  );
  const columns = [...shown, editColumn((limit) => setForm({ limit }))];
  return (
    <Page title={texts.title}>
      <Async query={limits} skeleton={<Skeleton height={144} />}>
        {({ items }) => {
          const rows = items.filter((item) => measures.some(([name]) => item[name]));
          return rows.length === 0 ? (
            <EmptyState title={texts.none} action={add}>
              {texts.noneBody}
            </EmptyState>
          ) : (
            <div className="flex flex-col gap-3 pb-6">
              <div className="flex flex-wrap items-center justify-between gap-3">
                <p className="text-sm text-muted">{texts.about}</p>
                {add}
              </div>
              <Card flush>
                <Table caption={texts.title} columns={columns} rows={rows} rowKey={({ scope_id }) => scope_id} />
              </Card>
            </div>
          );
        }}
      </Async>
      {form && <RateLimitForm {...form} all={limits.data?.items ?? []} onClose={() => setForm(null)} />}
    </Page>
  );
}

const shown: Column<RateLimit>[] = [
  {
    id: "name",
    header: texts.name,
    width: "30%",
    phone: "title",
    cell: ({ name }) => <span className="wrap-anywhere">{name}</span>,
  },
  {
    id: "scope",
    header: texts.scope,
    width: "auto",
    phone: "detail",
    cell: ({ scope }) => <span className="text-muted">{texts.scopes[scope]}</span>,
  },
  ...measures.map(
    ([name, usage]): Column<RateLimit> => ({
      id: name,
      header: texts.measures[name],
      width: "auto",
      align: "right",
      phone: "detail",
      cell: (row) => {
        const limit = row[name];
        return limit ? `${texts.usage(row[usage], limit)} ${texts.units[name]}` : null;
      },
    }),
  ),
];

function editColumn(edit: (limit: RateLimit) => void): Column<RateLimit> {
  return {
    id: "change",
    header: "",
    width: "auto",
    phone: "detail",
    cell: (row) => (
      <IconButton size="sm" icon={Pencil} label={texts.edit(row.name)} needs={roleFor(row.scope)} onClick={() => edit(row)} />
    ),
  };
}
