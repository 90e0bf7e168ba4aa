import { Plus } from "lucide-react";
import { useState } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import {
  choice,
  entity,
  EntityLink,
  FilterBar,
  flag,
  Page,
  useCommands,
  useFilters,
  value,
} from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/sandboxes";
import { Button, type Column, DataTable, EmptyState, Mark, Money, Time } from "@/ui";
import { findAgents } from "@/ui/find-agents";
import { RequestSandboxForm } from "@/ui/request-sandbox";
import { sandboxMark, sandboxWord } from "@/ui/sandbox-mark";

type Sandbox = Schemas["Sandbox"];

const statuses = (
  ["REQUESTED", "PROVISIONING", "RUNNING", "SUSPENDED", "TERMINATING", "TERMINATED", "FAILED", "LOST"] as const
).map((status) => ({
  value: status,
  label: sandboxWord(status),
  mark: <Mark state={sandboxMark(status)} />,
}));

const fields = {
  status: choice(texts.status, statuses),
  agent_id: entity(texts.agent, "agent", findAgents),
  task_id: value(texts.task),
  live: flag(texts.live),
};

export default function SandboxesPage() {
  const filters = useFilters(fields);
  const sandboxes = useList("/api/sandboxes", { query: filters.values });
  const [isRequesting, setRequesting] = useState(false);
  const request = () => setRequesting(true);
  useCommands([{ title: texts.request, keys: "c", needs: "supervisor", run: request }]);
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={Plus} needs="supervisor" keys="c" onClick={request}>
          {texts.request}
        </Button>
      }
    >
      <FilterBar filters={filters} views="sandboxes" />
      <DataTable
        label={texts.title}
        list={sandboxes}
        columns={columns}
        opens="sandbox"
        rowTone={({ status }) => (sandboxMark(status) === "failed" ? "failed" : undefined)}
        empty={<Nothing />}
      />
      {isRequesting && (
        <RequestSandboxForm
          agentId={filters.values.agent_id ?? null}
          onClose={() => setRequesting(false)}
        />
      )}
    </Page>
  );
}

/** What a sandbox is, and a command that makes one for an agent of here. */
function Nothing() {
  const agents = useQuery(apiQuery("/api/agents", { query: { limit: 200 } })).data?.items ?? [];
  const agent = agents.find(({ status }) => status !== "DEACTIVATED");
  return (
    <EmptyState title={texts.none} command={texts.noneCommand(agent?.name)}>
      {texts.noneBody}
    </EmptyState>
  );
}

const columns: readonly Column<Sandbox>[] = [
  {
    id: "image",
    header: texts.image,
    width: "minmax(180px, 1fr)",
    phone: "title",
    cell: ({ status, image }) => (
      <Mark state={sandboxMark(status)} title={sandboxWord(status)} label={image} />
    ),
  },
  {
    id: "status",
    header: texts.status,
    width: "112px",
    phone: "detail",
    cell: ({ status }) => sandboxWord(status),
  },
  {
    id: "agent",
    header: texts.agent,
    width: "minmax(110px, 200px)",
    phone: "detail",
    cell: ({ agent_id, agent }) => (
      <EntityLink kind="agent" id={agent_id}>
        {agent}
      </EntityLink>
    ),
  },
  {
    id: "task",
    header: texts.task,
    width: "90px",
    from: 900,
    cell: ({ task_id }) => task_id && <EntityLink kind="task" id={task_id} />,
  },
  {
    id: "egress",
    header: texts.reaches,
    width: "minmax(110px, 200px)",
    from: 760,
    cell: ({ egress: [first, ...more] }) =>
      first === undefined ? (
        <span className="text-faint">{texts.reachesNothing}</span>
      ) : (
        <span className="truncate" title={[first, ...more].join("\n")}>
          {texts.reachesMore(first, more.length)}
        </span>
      ),
  },
  {
    id: "ends",
    header: texts.ends,
    width: "90px",
    align: "right",
    phone: "detail",
    cell: ({ ended_at, expires_at }) => <Time at={ended_at ?? expires_at} />,
  },
  {
    id: "cost",
    header: texts.cost,
    width: "96px",
    align: "right",
    phone: "detail",
    cell: ({ cost_usd }) => <Money usd={cost_usd} />,
  },
];
