import { keepPreviousData } from "@tanstack/react-query";
import { Unplug } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, type Schemas, useCan, useQuery } from "@/api";
import { texts } from "@/texts/connections";
import { Async, Card, type Column, IconButton, Input, Mark, Table, Time, useAction, useConfirm } from "@/ui";

type Connection = Schemas["ToolConnection"];

const POLL_MS = 5_000;
const MOST_SHOWN = 50;

export function ConnectionTable({ hasCustomers }: { hasCustomers: boolean }) {
  const [customer, setCustomer] = useState("");
  const can = useCan();
  const query = { limit: MOST_SHOWN, customer: customer || undefined };
  const list = useQuery({
    ...apiQuery("/api/tool-connections", { query }),
    refetchInterval: POLL_MS,
    placeholderData: keepPreviousData,
  });
  const search = hasCustomers && can("admin") && (
    <Input type="search" aria-label={texts.findCustomer} placeholder={texts.findCustomer} value={customer} onChange={setCustomer} />
  );
  return (
    <Card flush title={texts.title} actions={search}>
      <p className="px-4 pb-3 text-sm text-muted">{texts.hint}</p>
      <Async query={list}>
        {({ items, next_cursor }) => (
          <>
            {items.length > 0 && <Table caption={texts.title} columns={columns} rows={items} rowKey={({ id }) => id} />}
            {(items.length === 0 || next_cursor) && (
              <p className="px-4 py-3 text-sm text-muted">{next_cursor ? texts.newest(MOST_SHOWN) : texts.none}</p>
            )}
          </>
        )}
      </Async>
    </Card>
  );
}

function ownerOf({ account, owner }: Connection): string {
  return account === "customer" ? texts.customer(owner ?? "") : (owner ?? texts.shared);
}

const columns: Column<Connection>[] = [
  { id: "server", header: texts.server, width: "auto", phone: "title", cell: ({ server }) => server },
  { id: "owner", header: texts.owner, width: "100%", phone: "detail", cell: (it) => <span className="wrap-anywhere">{ownerOf(it)}</span> },
  {
    id: "status",
    header: texts.status,
    width: "auto",
    phone: "detail",
    cell: ({ status, waiting_tasks }) => (
      <span className="flex items-center gap-2 whitespace-nowrap">
        <Mark state={status === "connected" ? "done" : "person"} label={texts.statuses[status] ?? status} />
        {waiting_tasks > 0 && <span className="text-muted">{texts.waiting(waiting_tasks)}</span>}
      </span>
    ),
  },
  { id: "at", header: texts.connectedAt, width: "auto", align: "right", cell: ({ connected_at }) => connected_at && <Time at={connected_at} /> },
  { id: "change", header: "", width: "auto", phone: "detail", cell: (it) => <Disconnect connection={it} /> },
];

function Disconnect({ connection }: { connection: Connection }) {
  const { start, isBusy } = useAction({
    run: (_, key) => api.delete("/api/tool-connections/{id}", { path: { id: connection.id }, key }),
    touches: ["tool-connections"],
    done: texts.disconnected,
  });
  const confirm = useConfirm();
  const ask = async () => {
    const title = texts.disconnectTitle(connection.server, ownerOf(connection));
    if (await confirm({ title, body: texts.disconnectBody, action: texts.disconnect })) start();
  };
  const needs = connection.account === "user" ? "viewer" : "admin";
  return <IconButton size="sm" icon={Unplug} label={texts.disconnect} needs={needs} isBusy={isBusy} onClick={() => void ask()} />;
}
