import { Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { Page, useCommands, useOpen } from "@/app";
import { useList } from "@/live";
import { cronInWords } from "@/texts/cron";
import { texts } from "@/texts/schedules";
import { Button, type Column, DataTable, EmptyState, Mark, Time } from "@/ui";
import { schemaOf } from "@/ui/variables";
import { type Schedule, useNextStarts } from "./schedule";
import { ScheduleForm } from "./ScheduleForm";

export default function SchedulesPage() {
  const schedules = useList("/api/schedules");
  const { open } = useOpen();
  const [isCreating, setCreating] = useState(false);
  useNextStarts(schedules.rows);
  useCommands([
    { title: texts.create, keys: "c", needs: "supervisor", run: () => setCreating(true) },
  ]);
  const create = (
    <Button kind="primary" icon={Plus} needs="supervisor" keys="c" onClick={() => setCreating(true)}>
      {texts.create}
    </Button>
  );
  return (
    <Page title={texts.title} actions={create}>
      <DataTable
        list={schedules}
        columns={columns}
        opens="schedule"
        label={texts.title}
        rowTone={(schedule) => (schedule.reason ? "failed" : undefined)}
        empty={<Nothing create={create} />}
      />
      {isCreating && (
        <ScheduleForm
          onClose={() => setCreating(false)}
          onDone={(schedule) => open("schedule", schedule.id)}
        />
      )}
    </Page>
  );
}

/** What a schedule is, and a command that makes one for a workflow of here that needs no variables. */
function Nothing({ create }: { create: ReactNode }) {
  const workflows = useQuery(apiQuery("/api/workflows", { query: { limit: 200 } })).data?.items ?? [];
  const workflow = workflows.find(
    (it) => it.is_active && !schemaOf(it.variables_schema).required?.length,
  );
  return (
    <EmptyState title={texts.none} action={create} command={texts.noneCommand(workflow?.name)}>
      {texts.noneBody}
    </EmptyState>
  );
}

const columns: Column<Schedule>[] = [
  {
    id: "name",
    header: texts.name,
    width: "minmax(180px, 1fr)",
    phone: "title",
    sort: (schedule) => schedule.name,
    cell: (schedule) => (
      <>
        <Mark
          state={schedule.reason ? "failed" : schedule.is_active ? "waiting" : "off"}
          title={schedule.is_active ? texts.active : texts.isPaused}
          label={schedule.name}
        />
        {schedule.reason && (
          <span className="ml-2 flex-1 truncate text-muted" title={schedule.reason}>
            {schedule.reason}
          </span>
        )}
      </>
    ),
  },
  {
    id: "workflow",
    header: texts.workflow,
    width: "minmax(140px, 1fr)",
    from: 760,
    sort: (schedule) => schedule.workflow,
    cell: (schedule) => <span className="truncate text-muted">{schedule.workflow}</span>,
  },
  {
    id: "when",
    header: texts.when,
    width: "minmax(160px, 1fr)",
    phone: "detail",
    cell: ({ cron }) =>
      cronInWords(cron) ?? <span className="truncate font-mono text-xs">{cron}</span>,
  },
  {
    id: "zone",
    header: texts.timeZone,
    width: "150px",
    from: 900,
    sort: (schedule) => schedule.time_zone,
    cell: (schedule) => <span className="truncate text-muted">{schedule.time_zone}</span>,
  },
  {
    id: "next",
    header: texts.next,
    width: "110px",
    align: "right",
    phone: "detail",
    sort: (schedule) => (schedule.is_active ? schedule.next_at : null),
    cell: ({ is_active, next_at }) =>
      is_active ? <Time at={next_at} /> : <span className="text-muted">{texts.isPaused}</span>,
  },
];
