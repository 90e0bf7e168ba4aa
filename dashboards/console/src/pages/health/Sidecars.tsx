import { texts } from "@/texts/health";
import { Badge, Card, type Column, Count, Mark, type State, Table } from "@/ui";
import { type Bridge, bridgeState } from "./health";

const words: Partial<Record<State, string>> = {
  done: texts.works,
  person: texts.notReady,
  failed: texts.down,
  off: texts.unused,
};

/** The programs between devart and other systems. */
export function Sidecars({ bridges }: { bridges: Bridge[] }) {
  return (
    <Card flush title={texts.sidecars}>
      {bridges.length === 0 ? (
        <p className="px-4 pt-1 pb-4 text-sm text-muted">{texts.noSidecars}</p>
      ) : (
        <Table
          caption={texts.sidecars}
          columns={columns}
          rows={bridges}
          rowKey={(bridge) => bridge.name}
        />
      )}
    </Card>
  );
}

const columns: Column<Bridge>[] = [
  { id: "name", header: texts.sidecar, width: "", phone: "title", cell: ({ name }) => name },
  {
    id: "state",
    header: texts.state,
    width: "",
    phone: "title",
    cell: (bridge) => {
      const state = bridgeState(bridge);
      return <Mark state={state} label={words[state]} />;
    },
  },
  {
    id: "topics",
    header: texts.delivers,
    width: "",
    cell: ({ topics }) => (
      <span className="flex flex-wrap gap-1">
        {topics.map((topic) => (
          <Badge key={topic}>{topic}</Badge>
        ))}
      </span>
    ),
  },
  {
    id: "connections",
    header: texts.connections,
    width: "",
    align: "right",
    cell: ({ connections }) => <Count value={connections} />,
  },
];
