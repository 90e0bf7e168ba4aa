import { Columns3, Plus, Rows3 } from "lucide-react";
import { useState } from "react";
import { api } from "@/api";
import {
  AssignButton,
  choice,
  entity,
  FilterBar,
  flag,
  Page,
  PageLink,
  period,
  search,
  useCommands,
  useFilters,
  useSearch,
  useSetSearch,
  value,
} from "@/app";
import { parseRange } from "@/lib/periods";
import { useList } from "@/live";
import { texts as searchTexts } from "@/texts/search";
import { texts } from "@/texts/tasks";
import { Button, DataTable, EmptyState, IconButton } from "@/ui";
import { withCustomer } from "@/ui/customer-link";
import { findAgents } from "@/ui/find-agents";
import { findRuns } from "@/ui/find-tasks";
import { SearchResults } from "@/ui/search-results";
import { BulkActions } from "./BulkActions";
import { columns } from "./columns";
import { CreateTaskForm } from "./CreateTaskForm";
import { priorities, statusOptions, type Task, type TaskQuery } from "./task";
import { TaskBoard } from "./TaskBoard";

const fields = {
  text: search(texts.search),
  period: period(texts.period),
  event: choice(texts.event, [
    { value: "finished", label: texts.events.finished },
    { value: "charged", label: texts.events.charged },
  ]),
  status: choice(texts.status, statusOptions),
  priority: choice(texts.priority, priorities),
  agent_id: entity(texts.agent, "agent", findAgents),
  workflow_run_id: entity(texts.run, "run", findRuns),
  q: value(texts.titleOrId),
  customer: value(texts.customer),
  conversation: value(texts.conversation),
  flagged: flag(texts.flagged),
  trust: choice(texts.outside, [
    { value: "external", label: texts.trusts.external },
    { value: "internal", label: texts.trusts.internal },
  ]),
};

export default function TasksPage() {
  const filters = useFilters(fields);
  const view = useSearch().view;
  const setSearch = useSetSearch();
  const [isCreating, setCreating] = useState(false);
  // A board of one status is a list, and one column at a time is no board.
  const isList = filters.values.status !== undefined || window.innerWidth < 640;
  const { text } = filters.values;
  const isSearch = !!text?.trim();
  const isTable = isSearch || view === "table" || (view !== "board" && isList);
  const show = (next: string) => setSearch({ view: next, ...(next === "board" && { status: undefined, text: undefined }) });
  useCommands([
    { title: texts.create, keys: "c", needs: "supervisor", run: () => setCreating(true) },
    { title: texts.board, keys: "b", run: () => show("board") },
    { title: texts.table, keys: "t", run: () => show("table") },
  ]);
  const { period: range, event, text: _text, ...others } = filters.values;
  const bounds = parseRange(range ?? "", Date.now());
  const query = { ...others, ...(bounds && { ...bounds, event }) };
  const { status: _, ...boardQuery } = query;
  return (
    <Page
      title={texts.title}
      actions={
        <>
          <AssignButton />
          <Button kind="primary" icon={Plus} needs="supervisor" keys="c" onClick={() => setCreating(true)}>
            {texts.create}
          </Button>
        </>
      }
    >
      <FilterBar filters={filters} views="tasks">
        {isSearch && (
          <span className="text-sm">
            <PageLink to="/calls" search={{ text: text ?? "", period: range ?? "", customer: others.customer ?? "" }}>
              {searchTexts.inCalls}
            </PageLink>
          </span>
        )}
        <div role="group" aria-label={texts.view} className="flex">
          <IconButton
            size="sm"
            icon={Columns3}
            label={texts.board}
            keys="b"
            pressed={!isTable}
            onClick={() => show("board")}
          />
          <IconButton
            size="sm"
            icon={Rows3}
            label={texts.table}
            keys="t"
            pressed={isTable}
            onClick={() => show("table")}
          />
        </div>
      </FilterBar>
      {isSearch ? (
        <FoundTasks query={{ ...query, text }} />
      ) : isTable ? (
        <TaskTable query={query} />
      ) : (
        <TaskBoard query={boardQuery} empty={filters.isOn ? null : <NoTasks />} />
      )}
      {isCreating && <CreateTaskForm onClose={() => setCreating(false)} />}
    </Page>
  );
}

const table = {
  label: texts.title,
  opens: "task",
  bulk: (rows: Task[], clear: () => void) => <BulkActions tasks={rows} clear={clear} />,
  rowTone: (task: Task) => (task.is_flagged ? ("person" as const) : undefined),
};

function TaskTable({ query }: { query: TaskQuery }) {
  const tasks = useList("/api/tasks", { query });
  return <DataTable<Task> {...table} list={tasks} columns={withCustomer(columns, tasks.rows)} empty={<NoTasks />} />;
}

function FoundTasks({ query }: { query: TaskQuery }) {
  const { text, ...filters } = query;
  // Titles and ids have an index, which finds tasks of any age.
  const byTitle = useList("/api/tasks", { query: { ...filters, q: text } });
  return (
    <SearchResults<Task>
      {...table}
      resource="tasks"
      query={query}
      load={(cursor, signal) => api.get("/api/tasks", { query: { ...query, cursor }, signal })}
      indexed={filters.q === undefined ? byTitle.rows : []}
      columns={columns.filter(({ id }) => ["title", "status", "created"].includes(id))}
    />
  );
}

function NoTasks() {
  return (
    <EmptyState title={texts.none} command={texts.noneCommand}>
      {texts.noneBody}
    </EmptyState>
  );
}
