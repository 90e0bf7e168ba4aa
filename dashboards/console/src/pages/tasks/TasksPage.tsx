import { Columns3, Plus, Rows3 } from "lucide-react";
import { useState } from "react";
import {
  choice,
  entity,
  FilterBar,
  flag,
  Page,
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
import { texts } from "@/texts/tasks";
import { Button, DataTable, EmptyState, IconButton } from "@/ui";
import { findAgents } from "@/ui/find-agents";
import { findRuns } from "@/ui/find-tasks";
import { BulkActions } from "./BulkActions";
import { columns } from "./columns";
import { CreateTaskForm } from "./CreateTaskForm";
import { priorities, statusOptions, type Task, type TaskQuery } from "./task";
import { TaskBoard } from "./TaskBoard";

const fields = {
  q: search(texts.search),
  period: period(texts.period),
  event: choice(texts.event, [
    { value: "finished", label: texts.events.finished },
    { value: "charged", label: texts.events.charged },
  ]),
  status: choice(texts.status, statusOptions),
  priority: choice(texts.priority, priorities),
  agent_id: entity(texts.agent, "agent", findAgents),
  workflow_run_id: entity(texts.run, "run", findRuns),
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
  const isTable = view === "table" || (view !== "board" && isList);
  const show = (next: string) => setSearch({ view: next, ...(next === "board" && { status: undefined }) });
  useCommands([
    { title: texts.create, keys: "c", needs: "supervisor", run: () => setCreating(true) },
    { title: texts.board, keys: "b", run: () => show("board") },
    { title: texts.table, keys: "t", run: () => show("table") },
  ]);
  const { period: range, event, ...others } = filters.values;
  const bounds = parseRange(range ?? "", Date.now());
  const query = { ...others, ...(bounds && { ...bounds, event }) };
  const { status: _, ...boardQuery } = query;
  return (
    <Page
      title={texts.title}
      actions={
        <Button
          kind="primary"
          icon={Plus}
          needs="supervisor"
          keys="c"
          onClick={() => setCreating(true)}
        >
          {texts.create}
        </Button>
      }
    >
      <FilterBar filters={filters} views="tasks">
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
      {isTable ? (
        <TaskTable query={query} />
      ) : (
        <TaskBoard query={boardQuery} empty={filters.isOn ? null : <NoTasks />} />
      )}
      {isCreating && <CreateTaskForm onClose={() => setCreating(false)} />}
    </Page>
  );
}

function TaskTable({ query }: { query: TaskQuery }) {
  const tasks = useList("/api/tasks", { query });
  return (
    <DataTable<Task>
      label={texts.title}
      list={tasks}
      columns={columns}
      opens="task"
      bulk={(rows, clear) => <BulkActions tasks={rows} clear={clear} />}
      rowTone={(task) => (task.is_flagged ? "person" : undefined)}
      empty={<NoTasks />}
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
