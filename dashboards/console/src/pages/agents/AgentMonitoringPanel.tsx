import type { ReactNode } from "react";
import { api } from "@/api";
import { choice, EntityLink, FilterBar, useFilters } from "@/app";
import { patchRows, useFresh, useList } from "@/live";
import { texts } from "@/texts/agents";
import { type Column, DataTable, EmptyState, Mark, Money, Time, Tooltip } from "@/ui";
import { Lane } from "./Lane";
import { standing, successPercent } from "./marks";
import type { AgentActivity } from "./types";

const statuses = (["BUSY", "IDLE", "OFFLINE", "DEACTIVATED"] as const).map((value) => ({
  value,
  label: texts.statuses[value],
}));
const periods = ["6", "24"].map((value) => ({ value, label: texts.lane(Number(value)) }));

/** What each agent does: its lane, its success, its cost of today. */
export function AgentMonitoringPanel({ register }: { register: ReactNode }) {
  const filters = useFilters({
    status: choice(texts.status, statuses),
    hours: choice(texts.hours, periods),
  });
  const { status, hours: asked } = filters.values;
  const hours = Number(asked ?? 1);
  const agents = useList("/api/agents/activity", { query: { status, hours } });
  // Lanes, costs and success are made of tasks. Rows change in place, new ones are announced.
  useFresh("tasks", () => {
    const query = { status, hours, limit: 100 };
    void api
      .get("/api/agents/activity", { query })
      .then(({ items }) => patchRows("/api/agents", items))
      // Whoever asks next will find out.
      .catch(() => undefined);
  });
  return (
    <>
      <FilterBar filters={filters} views="agents" />
      <DataTable
        list={{ ...agents, isFiltered: status !== undefined }}
        columns={columnsOf(hours)}
        opens="agent"
        label={texts.table}
        empty={
          <EmptyState title={texts.none} command={texts.noneCommand} action={register}>
            {texts.noneBody}
          </EmptyState>
        }
      />
    </>
  );
}

const columnsOf = (hours: number): Column<AgentActivity>[] => [
  {
    id: "name",
    header: texts.agent,
    width: "minmax(170px, 1.2fr)",
    phone: "title",
    sort: (agent) => agent.name,
    cell: (agent) => {
      const { state, word } = standing(agent);
      return <Mark state={state} label={agent.name} title={word} />;
    },
  },
  {
    id: "task",
    header: texts.worksOn,
    width: "minmax(140px, 1.2fr)",
    from: 760,
    phone: "detail",
    cell: (agent) => <WorksOn agent={agent} />,
  },
  {
    id: "lane",
    header: texts.lane(hours),
    width: "minmax(180px, 2fr)",
    from: 900,
    cell: (agent) => <Lane attempts={agent.attempts} hours={hours} />,
  },
  {
    id: "seen",
    header: texts.seen,
    width: "92px",
    align: "right",
    phone: "detail",
    sort: (agent) => agent.last_heartbeat_at,
    cell: (agent) => <Time at={agent.last_heartbeat_at} />,
  },
  {
    id: "success",
    header: texts.success,
    width: "88px",
    align: "right",
    sort: successPercent,
    cell: (agent) => <Success agent={agent} />,
  },
  {
    id: "cost",
    header: texts.spentToday,
    width: "116px",
    align: "right",
    phone: "detail",
    sort: (agent) => agent.spent_today_usd,
    cell: (agent) => <Money usd={agent.spent_today_usd} />,
  },
];

/** The tasks in hand; without any, why there is none. */
function WorksOn({ agent }: { agent: AgentActivity }) {
  const inHand = agent.attempts.filter((it) => !it.ended_at);
  const latest = inHand.at(-1);
  if (!latest) return <span className="truncate text-muted">{standing(agent).word}</span>;
  return (
    <span className="flex min-w-0 items-center gap-1">
      <EntityLink kind="task" id={latest.task_id}>
        {latest.title}
      </EntityLink>
      {inHand.length > 1 && <span className="text-muted">{texts.more(inHand.length - 1)}</span>}
    </span>
  );
}

export function Success({ agent }: { agent: AgentActivity }) {
  const percent = successPercent(agent);
  if (percent === null) return <span className="text-faint">–</span>;
  return (
    <Tooltip text={texts.successOf(agent.done, agent.done + agent.failed)}>
      <span className="tabular">{percent} %</span>
    </Tooltip>
  );
}
