import { Pause, Pencil, Play, Trash2 } from "lucide-react";
import { useMemo, useState } from "react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { Details, type DetailsProps, EntityLink, useCommands, useOpen } from "@/app";
import { formatDuration } from "@/lib/format";
import { cronInWords } from "@/texts/cron";
import { texts } from "@/texts/schedules";
import {
  Async,
  Button,
  Callout,
  Card,
  type Column,
  IconButton,
  Json,
  KeyValues,
  Mark,
  Money,
  Skeleton,
  Table,
  Time,
  useAction,
  useConfirm,
} from "@/ui";
import { variablesOf } from "@/ui/variables";
import { type Schedule, useNextStarts, useSchedule } from "./schedule";
import { ScheduleForm } from "./ScheduleForm";
import { ownZone, timeIn } from "./zones";

export default function ScheduleDetails({ id }: DetailsProps) {
  const schedule = useSchedule(id);
  useNextStarts(useMemo(() => (schedule.data ? [schedule.data] : []), [schedule.data]));
  return (
    <Details
      query={schedule}
      title={(it) => it.name}
      subtitle={(it) => cronInWords(it.cron) ?? it.cron}
      actions={(it) => <Actions schedule={it} />}
    >
      {(it) => <Body schedule={it} />}
    </Details>
  );
}

function useActivation(schedule: Schedule) {
  return useAction({
    run: (is_active: boolean, key) =>
      api.put("/api/schedules/{id}", { path: { id: schedule.id }, body: { is_active }, key }),
    touches: ["schedules", "inbox", "overview"],
    done: (answer) => (answer.is_active ? texts.resumed : texts.paused),
  });
}

function Actions({ schedule }: { schedule: Schedule }) {
  const [isEditing, setEditing] = useState(false);
  const confirm = useConfirm();
  const { close } = useOpen();
  const activation = useActivation(schedule);
  const remove = useAction({
    run: (_, key) => api.delete("/api/schedules/{id}", { path: { id: schedule.id }, key }),
    touches: ["schedules"],
    done: texts.deleted,
    onDone: close,
  });
  const askToDelete = async () => {
    const confirmed = await confirm({
      title: texts.deleteTitle(schedule.name),
      body: texts.deleteBody,
      action: texts.delete,
    });
    if (confirmed) remove.start();
  };
  const turn = schedule.is_active ? texts.pause : texts.resume;
  const toggle = () => activation.start(!schedule.is_active);
  useCommands([
    { title: turn, keys: "p", needs: "supervisor", run: toggle },
    { title: texts.edit, keys: "e", needs: "supervisor", run: () => setEditing(true) },
    { title: texts.delete, keys: "shift+d", needs: "supervisor", run: () => void askToDelete() },
  ]);
  return (
    <>
      <Button
        icon={schedule.is_active ? Pause : Play}
        needs="supervisor"
        keys="p"
        isBusy={activation.isBusy}
        onClick={toggle}
      >
        {turn}
      </Button>
      <IconButton
        icon={Pencil}
        label={texts.edit}
        needs="supervisor"
        keys="e"
        onClick={() => setEditing(true)}
      />
      <IconButton
        icon={Trash2}
        label={texts.delete}
        needs="supervisor"
        keys="shift+d"
        isBusy={remove.isBusy}
        onClick={() => void askToDelete()}
      />
      {isEditing && <ScheduleForm schedule={schedule} onClose={() => setEditing(false)} />}
    </>
  );
}

function Body({ schedule }: { schedule: Schedule }) {
  const hasVariables = Object.keys(variablesOf(schedule.variables)).length > 0;
  return (
    <div className="flex min-w-0 flex-col gap-4">
      {!schedule.is_active && (
        <Callout
          tone={schedule.reason ? "failed" : "info"}
          title={schedule.reason ? texts.pausedItself : texts.pausedTitle}
        >
          {schedule.reason}
        </Callout>
      )}
      <NextStarts schedule={schedule} />
      <LatestStarts schedule={schedule} />
      {hasVariables && (
        <Card title={texts.variables}>
          <Json value={schedule.variables} />
        </Card>
      )}
      <KeyValues
        items={[
          [texts.workflow, schedule.workflow],
          [texts.cron, <code key="cron" className="font-mono text-xs">{schedule.cron}</code>],
          [texts.timeZone, schedule.time_zone],
          [texts.overlap, texts.overlaps[schedule.overlap]],
          schedule.budget_usd !== null && [texts.budget, <Money key="usd" usd={schedule.budget_usd} />],
          [texts.catchUp, formatDuration(schedule.catch_up_seconds * 1_000)],
          schedule.jitter_seconds > 0 && [
            texts.jitter,
            formatDuration(schedule.jitter_seconds * 1_000),
          ],
          [texts.failures, schedule.pause_after_failures || texts.never],
        ]}
      />
    </div>
  );
}

/** The next five, by the clocks of the reader and by its own. */
function NextStarts({ schedule }: { schedule: Schedule }) {
  const path = { id: schedule.id };
  const next = useQuery(apiQuery("/api/schedules/{id}/next", { path, query: { n: 5 } }));
  const title = schedule.is_active ? texts.nextStarts : texts.ifActive;
  const zone = ownZone();
  const columns: Column<string>[] = [
    { id: "away", header: texts.away, width: "", phone: "title", cell: (at) => <Time at={at} /> },
    {
      id: "yours",
      header: texts.yourTime,
      width: "",
      align: "right",
      phone: "detail",
      cell: (at) => timeIn(at, zone),
    },
  ];
  if (schedule.time_zone !== zone) {
    columns.push({
      id: "its",
      header: texts.itsTime(schedule.time_zone),
      width: "",
      align: "right",
      phone: "detail",
      cell: (at) => timeIn(at, schedule.time_zone) ?? "–",
    });
  }
  return (
    <Card flush title={title}>
      <Async query={next} skeleton={<Skeleton height={216} />}>
        {({ items }) =>
          items.length === 0 ? (
            <p className="px-4 pt-1 pb-4 text-sm text-muted">{texts.noNext}</p>
          ) : (
            <Table caption={title} columns={columns} rows={items} rowKey={(at) => at} />
          )
        }
      </Async>
    </Card>
  );
}

function LatestStarts({ schedule }: { schedule: Schedule }) {
  const starts = useQuery(apiQuery("/api/schedules/{id}/starts", { path: { id: schedule.id } }));
  return (
    <Card flush title={texts.latest}>
      <Async query={starts} skeleton={<Skeleton height={72} />}>
        {({ items }) =>
          items.length === 0 ? (
            <p className="px-4 pt-1 pb-4 text-sm text-muted">{texts.noLatest}</p>
          ) : (
            <Table
              caption={texts.latest}
              columns={startColumns}
              rows={items.slice(0, 20)}
              rowKey={(start) => start.planned_at}
            />
          )
        }
      </Async>
    </Card>
  );
}

const startColumns: Column<Schemas["Start"]>[] = [
  {
    id: "planned",
    header: texts.planned,
    width: "",
    phone: "title",
    cell: (start) => <Time at={start.planned_at} />,
  },
  {
    id: "result",
    header: texts.result,
    width: "",
    phone: "detail",
    cell: (start) =>
      start.run_id ? (
        <EntityLink kind="run" id={start.run_id}>
          {texts.run}
        </EntityLink>
      ) : (
        <Mark state="off" label={start.reason ?? texts.leftOut} title={start.reason ?? undefined} />
      ),
  },
];
