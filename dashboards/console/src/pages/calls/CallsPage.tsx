import { api } from "@/api";
import { choice, entity, EntityLink, FilterBar, Page, PageLink, period, useFilters, value } from "@/app";
import { parseRange } from "@/lib/periods";
import { useList } from "@/live";
import { texts } from "@/texts/calls";
import {
  Badge,
  type Column,
  Count,
  DataTable,
  EmptyState,
  formatDuration,
  Mark,
  Money,
  Time,
} from "@/ui";
import { findAgents } from "@/ui/find-agents";
import { findTasks } from "@/ui/find-tasks";
import { callMark, callWord, type ModelCall, tokensOf } from "@/ui/model-call";

const fields = {
  period: period(texts.period),
  service_id: entity(texts.model, "service", findModels),
  agent_id: entity(texts.agent, "agent", findAgents),
  task_id: entity(texts.task, "task", findTasks),
  customer: value(texts.customer),
  outcome: choice(
    texts.outcome,
    Object.entries(texts.outcomes).map(([value, label]) => ({ value: value as ModelCall["outcome"], label })),
  ),
};

export default function CallsPage() {
  const filters = useFilters(fields);
  const { period: range, ...query } = filters.values;
  const calls = useList("/api/model-calls", { query: { ...query, ...parseRange(range ?? "", Date.now()) } });
  return (
    <Page title={texts.title}>
      <FilterBar filters={filters} views="calls" />
      <DataTable
        label={texts.title}
        list={calls}
        columns={columns}
        opens="call"
        rowTone={(call) => (callMark(call) === "failed" ? "failed" : undefined)}
        empty={
          <EmptyState
            title={texts.none}
            demo
            action={<PageLink to="/models">{texts.toModels}</PageLink>}
          >
            {texts.noneBody}
          </EmptyState>
        }
      />
    </Page>
  );
}

async function findModels(words: string) {
  const { items } = await api.get("/api/models", { query: { limit: 200 } });
  const fitting = items.filter(({ name }) => name.toLowerCase().includes(words.trim().toLowerCase()));
  return fitting.map(({ id, name }) => ({ value: id, label: name }));
}

const columns: Column<ModelCall>[] = [
  {
    id: "model",
    header: texts.model,
    width: "minmax(160px, 1.5fr)",
    phone: "title",
    cell: (call) => (
      <span className="flex min-w-0 items-center gap-2">
        <Mark state={callMark(call)} label={call.model_used || "–"} title={callWord(call)} />
        {call.outcome !== "succeeded" && <Badge title={call.error ?? undefined}>{callWord(call)}</Badge>}
        {call.replayed && <Badge tone="violet">{texts.replayed}</Badge>}
      </span>
    ),
  },
  {
    id: "agent",
    header: texts.caller,
    width: "minmax(110px, 1fr)",
    from: 780,
    cell: ({ agent_id, agent, key_id, key }) =>
      agent_id ? (
        <EntityLink kind="agent" id={agent_id}>
          {agent}
        </EntityLink>
      ) : (
        <span className="text-muted">{key_id ? texts.keyNamed(key) : texts.modelTest}</span>
      ),
  },
  {
    id: "task",
    header: texts.task,
    width: "minmax(120px, 2fr)",
    cell: ({ task_id, task_title }) =>
      task_id && (
        <EntityLink kind="task" id={task_id}>
          {task_title}
        </EntityLink>
      ),
  },
  ...(["input", "output"] as const).map(
    (side): Column<ModelCall> => ({
      id: side,
      header: texts[side],
      width: "104px",
      align: "right",
      from: 1000,
      cell: (call) => <Count value={tokensOf(call, side)} />,
    }),
  ),
  {
    id: "duration",
    header: texts.duration,
    width: "80px",
    align: "right",
    phone: "detail",
    cell: ({ duration_ms }) => <span className="tabular">{formatDuration(duration_ms)}</span>,
  },
  {
    id: "cost",
    header: texts.cost,
    width: "92px",
    align: "right",
    phone: "detail",
    cell: ({ cost_usd }) => <Money usd={cost_usd} />,
  },
  {
    id: "time",
    header: texts.time,
    width: "92px",
    align: "right",
    phone: "detail",
    cell: ({ created_at }) => <Time at={created_at} />,
  },
];
