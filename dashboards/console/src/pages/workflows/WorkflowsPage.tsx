import { Play, Plus } from "lucide-react";
import { useMemo, useState } from "react";
import type { Schemas } from "@/api";
import { Page, useCommands } from "@/app";
import { formatTime } from "@/lib/format";
import { useList } from "@/live";
import { texts } from "@/texts/workflows";
import { Badge, Button, type Column, DataTable, EmptyState, IconButton, Mark } from "@/ui";
import { runMark, runWord } from "@/ui/run-mark";
import { startingVersions } from "@/ui/workflow-input";
import { DefinitionForm } from "./DefinitionForm";
import { useLatestRuns } from "./latest";
import { TriggerForm } from "./TriggerForm";

type Workflow = Schemas["Workflow"];

export default function WorkflowsPage() {
  const versions = useList("/api/workflows");
  const workflows = useMemo(
    () => ({ ...versions, rows: startingVersions(versions.rows) }),
    [versions],
  );
  const latest = useLatestRuns();
  const [started, setStarted] = useState<Workflow | null>(null);
  const [isCreating, setCreating] = useState(false);
  useCommands([
    { title: texts.create, keys: "c", needs: "supervisor", run: () => setCreating(true) },
    ...workflows.rows.slice(0, 20).filter((it) => it.is_active).map((workflow) => ({
      title: texts.runOf(workflow.name),
      needs: "supervisor" as const,
      run: () => setStarted(workflow),
    })),
  ]);
  const create = (
    <Button kind="primary" icon={Plus} needs="supervisor" keys="c" onClick={() => setCreating(true)}>
      {texts.create}
    </Button>
  );
  return (
    <Page title={texts.title} actions={create}>
      <DataTable
        list={workflows}
        columns={[...naming, latestColumn(latest), ...numbers, runColumn(setStarted)]}
        opens="workflow"
        label={texts.title}
        empty={
          <EmptyState title={texts.none} command={texts.noneCommand} action={create}>
            {texts.noneBody}
          </EmptyState>
        }
      />
      {started && <TriggerForm workflow={started} onClose={() => setStarted(null)} />}
      {isCreating && <DefinitionForm onClose={() => setCreating(false)} />}
    </Page>
  );
}

const naming: Column<Workflow>[] = [
  {
    id: "name",
    header: texts.name,
    width: "minmax(180px, 1fr)",
    phone: "title",
    sort: (workflow) => workflow.name,
    cell: (workflow) => (
      <span className="flex min-w-0 items-center gap-2">
        <span className="truncate font-medium">{workflow.name}</span>
        {!workflow.is_active && <Badge>{texts.inactive}</Badge>}
      </span>
    ),
  },
  {
    id: "about",
    header: texts.about,
    width: "minmax(200px, 2fr)",
    from: 760,
    phone: "detail",
    cell: (workflow) => <span className="truncate text-muted">{workflow.description}</span>,
  },
];

const numbers: Column<Workflow>[] = [
  {
    id: "steps",
    header: texts.steps,
    width: "104px",
    align: "right",
    from: 900,
    cell: (workflow) => stepsOf(workflow),
  },
  {
    id: "version",
    header: texts.version,
    width: "64px",
    align: "right",
    cell: (workflow) => workflow.version,
  },
];

function stepsOf({ definition }: Workflow): number | null {
  const { templates } = definition as { templates?: unknown };
  return Array.isArray(templates) ? templates.length : null;
}

function latestColumn(latest: ReturnType<typeof useLatestRuns>): Column<Workflow> {
  return {
    id: "latest",
    header: texts.latest,
    width: "110px",
    cell: ({ name }) => (
      <span className="flex items-center gap-1">
        {latest.get(name)?.map((run) => (
          <Mark
            key={run.id}
            state={runMark(run.status)}
            title={`${runWord(run.status)}, ${formatTime(run.started_at)}`}
          />
        )) ?? <span className="text-faint">–</span>}
      </span>
    ),
  };
}

function runColumn(start: (workflow: Workflow) => void): Column<Workflow> {
  return {
    id: "run",
    header: texts.run,
    width: "32px",
    align: "right",
    cell: (workflow) => (
      <IconButton
        icon={Play}
        size="sm"
        label={texts.runOf(workflow.name)}
        needs="supervisor"
        blocked={!workflow.is_active && texts.notActive}
        onClick={() => start(workflow)}
      />
    ),
  };
}
