import { texts } from "@/texts/health";
import { Badge, Card, type Column, Mark, Table, Time } from "@/ui";
import type { Health } from "./health";

type Gateway = Health["gateways"][number];

export function Gateways({ gateways }: { gateways: Gateway[] }) {
  return (
    <Card flush title={texts.gateways}>
      {gateways.length === 0 ? (
        <p className="px-4 pt-1 pb-4 text-sm text-muted">{texts.noGateways}</p>
      ) : (
        <Table caption={texts.gateways} columns={columns} rows={gateways} rowKey={({ id }) => id} />
      )}
    </Card>
  );
}

const columns: Column<Gateway>[] = [
  {
    id: "name",
    header: texts.gateway,
    width: "",
    phone: "title",
    cell: ({ name }) => <span className="wrap-anywhere">{name ?? texts.gateway}</span>,
  },
  { id: "state", header: texts.state, width: "", phone: "title", cell: () => <Mark state="done" label={texts.works} /> },
  {
    id: "serves",
    header: texts.serves,
    width: "",
    cell: ({ providers, tool_servers }) => (
      <span className="flex flex-wrap gap-1">
        {providers.map((provider) => (
          <Badge key={provider}>{provider}</Badge>
        ))}
        {tool_servers ? <Badge>{texts.toolServers(tool_servers)}</Badge> : null}
      </span>
    ),
  },
  { id: "version", header: texts.version, width: "", cell: ({ version }) => version ?? texts.oldVersion },
  { id: "since", header: texts.since, width: "", align: "right", cell: ({ online_since }) => <Time at={online_since} /> },
];
