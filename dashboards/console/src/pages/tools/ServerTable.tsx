import type { Schemas } from "@/api";
import { EntityLink } from "@/app";
import { texts as connections } from "@/texts/connections";
import { texts } from "@/texts/tools";
import { Badge, Card, type Column, Mark, Table, Time } from "@/ui";
import { ConnectButton } from "@/ui/connect-button";

type Server = Schemas["ToolServer"];

/** A server's name opens its service, which has its price, budget and pause. */
export function ServerTable({ servers }: { servers: readonly Server[] }) {
  return (
    <Card flush title={texts.servers}>
      <Table caption={texts.servers} columns={columns} rows={servers} rowKey={({ id }) => id} />
    </Card>
  );
}

function ServerHealth({ server: { is_online, last_error, account } }: { server: Server }) {
  const problem = is_online ? last_error : texts.offlineHint;
  // Without an account, the gateway cannot try a server.
  if (problem === null) return <Mark state="done" label={account ? connections.configured : texts.working} />;
  return (
    <div className="flex flex-col gap-1 py-2">
      <Mark state="failed" label={is_online ? texts.failing : texts.offline} />
      <p className="text-xs wrap-anywhere text-muted">{problem}</p>
    </div>
  );
}

const columns: Column<Server>[] = [
  {
    id: "name",
    header: texts.server,
    width: "auto",
    phone: "title",
    cell: ({ id, name, untrusted, replay, account }) => (
      <span className="flex items-center gap-2 py-2 max-sm:flex-wrap sm:w-max sm:min-w-40">
        <EntityLink kind="service" id={id} className="font-medium">
          {name}
        </EntityLink>
        {untrusted && <Badge tone="amber">{texts.untrusted}</Badge>}
        {!replay && <Badge>{texts.noReplay}</Badge>}
        {account && <Badge>{connections.accounts[account]}</Badge>}
        <ConnectButton server={name} account={account} />
      </span>
    ),
  },
  {
    id: "health",
    header: texts.health,
    width: "100%",
    phone: "detail",
    cell: (server) => <ServerHealth server={server} />,
  },
  { id: "checked", header: texts.checked, width: "auto", align: "right", cell: ({ reported_at }) => <Time at={reported_at} /> },
];
