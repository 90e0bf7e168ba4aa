import { api } from "@/api";
import { choice, entity, EntityLink, FilterBar, type Filters, findNamed, Page, PageLink, period, search, useFilters, value } from "@/app";
import { parseRange } from "@/lib/periods";
import { useList } from "@/live";
import { texts } from "@/texts/calls";
import { texts as searchTexts } from "@/texts/search";
import {
  Badge,
  type Column,
  Cost,
  Count,
  DataTable,
  EmptyState,
  formatDuration,
  Mark,
  Time,
} from "@/ui";
import { withCustomer } from "@/ui/customer-link";
import { findAgents } from "@/ui/find-agents";
import { findTasks } from "@/ui/find-tasks";
import { callMark, callWord, type ModelCall, modelName, tokensOf } from "@/ui/model-call";
import { SearchResults } from "@/ui/search-results";

const fields = {
  text: search(texts.search),
  period: period(texts.period),
  service_id: entity(texts.model, "service", findModels),
  agent_id: entity(texts.agent, "agent", findAgents),
  task_id: entity(texts.task, "task", findTasks),
  owner: entity(texts.user, "owner", findNamed("owner")),
  key_id: entity(texts.key, "key", findNamed("key")),
  customer: value(texts.customer),
  tag: value(texts.tag),
  outcome: choice(
    texts.outcome,
    Object.entries(texts.outcomes).map(([value, label]) => ({ value: value as ModelCall["outcome"], label })),
  ),
};

const table = {
  label: texts.title,
  opens: "call",
  rowTone: (call: ModelCall) => (callMark(call) === "failed" ? ("failed" as const) : undefined),
};

export default function CallsPage() {
  const filters = useFilters(fields);
  const { period: range = "", text = "", ...others } = filters.values;
  const query = { ...others, ...parseRange(range, Date.now()) };
  return (
    <Page title={texts.title}>
      <FilterBar filters={filters} views="calls" />
      {text.trim() ? (
        <>
          <p className="text-xs text-muted">{searchTexts.readable}</p>
          <SearchResults<ModelCall>
            {...table}
            resource="model-calls"
            query={{ ...query, text }}
            load={(cursor, signal) => api.get("/api/model-calls", { query: { ...query, text, cursor }, signal })}
            columns={columns.filter(({ id }) => !["input", "output", "duration", "cost"].includes(id))}
          />
        </>
      ) : (
        <CallTable query={query} />
      )}
    </Page>
  );
}

function CallTable({ query }: { query: Omit<Filters<typeof fields>["values"], "period"> }) {
  const calls = useList("/api/model-calls", { query });
  return (
    <DataTable
      {...table}
      list={calls}
      columns={withCustomer(columns, calls.rows)}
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
  );
}

async function findModels(words: string) {
  const { items } = await api.get("/api/models", { query: { limit: Infinity } });
  const fitting = items.filter(({ name }) => name.toLowerCase().includes(words.trim().toLowerCase()));
  return fitting.map(({ id, name }) => ({ value: id, label: name }));
}

const columns: Column<ModelCall>[] = [
  {
    id: "model",
    header: texts.model,
    width: "minmax(200px, 3fr)",
    phone: "title",
    cell: (call) => (
      <span className="flex min-w-0 items-center gap-2">
        <Mark
          state={callMark(call)}
          title={callWord(call)}
          label={
            <span title={modelName(call)} className="line-clamp-2 leading-4 wrap-anywhere whitespace-normal">
              {modelName(call) || "–"}
            </span>
          }
        />
        {call.outcome !== "succeeded" && <Badge title={call.error ?? undefined}>{callWord(call)}</Badge>}
        {call.replayed && <Badge tone="violet">{texts.replayed}</Badge>}
      </span>
    ),
  },
  {
    id: "agent",
    header: texts.caller,
    width: "minmax(140px, 1.3fr)",
    from: 812,
    cell: ({ agent_id, agent, key_id, key, owner }) =>
      agent_id ? (
        <EntityLink kind="agent" id={agent_id}>
          {agent}
        </EntityLink>
      ) : (
        <span title={owner ?? undefined} className="flex min-w-0 flex-col leading-4">
          <span className="truncate">{owner}</span>
          <span className="truncate text-muted">{key_id ? texts.keyNamed(key) : texts.modelTest}</span>
        </span>
      ),
  },
  {
    id: "task",
    header: texts.task,
    width: "minmax(100px, 1.3fr)",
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
      from: 1050,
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
    cell: ({ cost_usd, presumed }) => <Cost usd={cost_usd} presumed={presumed} />,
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
