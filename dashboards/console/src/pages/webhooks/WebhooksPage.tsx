import { Plus } from "lucide-react";
import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { EntityLink, Page, useCommands } from "@/app";
import { texts } from "@/texts/webhooks";
import { Async, Button, Card, type Column, EmptyState, Mark, Skeleton, Table } from "@/ui";
import { type Endpoint, markOf, POLL_MS } from "./endpoint";
import { EndpointForm } from "./EndpointForm";

export default function WebhooksPage() {
  const endpoints = useQuery({ ...apiQuery("/api/webhook-endpoints"), refetchInterval: POLL_MS });
  const [isAdding, setAdding] = useState(false);
  const add = () => setAdding(true);
  useCommands([{ title: texts.add, keys: "c", needs: "admin", run: add }]);
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={Plus} needs="admin" keys="c" onClick={add}>
          {texts.add}
        </Button>
      }
    >
      <Async query={endpoints} skeleton={<Skeleton height={144} />}>
        {({ items }) =>
          items.length === 0 ? (
            <EmptyState title={texts.none} command={texts.noneCommand}>
              {texts.noneBody}
            </EmptyState>
          ) : (
            <Card flush>
              <Table caption={texts.title} columns={columns} rows={items} rowKey={({ id }) => id} />
            </Card>
          )
        }
      </Async>
      {isAdding && <EndpointForm onClose={() => setAdding(false)} />}
    </Page>
  );
}

const columns: Column<Endpoint>[] = [
  {
    id: "url",
    header: texts.url,
    width: "50%",
    phone: "title",
    cell: ({ id, url }) => (
      <EntityLink kind="webhook" id={id}>
        <span className="whitespace-normal wrap-anywhere">{url}</span>
      </EntityLink>
    ),
  },
  {
    id: "events",
    header: texts.events,
    width: "50%",
    cell: ({ events }) => <code className="font-mono text-xs whitespace-normal">{events.join(", ")}</code>,
  },
  {
    id: "status",
    header: texts.status,
    width: "auto",
    phone: "detail",
    cell: ({ status }) => <Mark {...markOf(status)} />,
  },
];
