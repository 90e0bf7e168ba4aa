import { apiQuery, explain, refetch, type Schemas, useQuery } from "@/api";
import { Account, Details, type DetailsProps, Embedded, EntityLink, PageLink, useOpen, usePlace, useSearch } from "@/app";
import { useLive, wholeList } from "@/live";
import { texts as campaigns } from "@/texts/campaigns";
import { texts } from "@/texts/runs";
import {
  Callout,
  Card,
  type Column,
  Duration,
  Json,
  KeyValues,
  Mark,
  Money,
  ShortId,
  Stat,
  Table,
  Tabs,
  Time,
  Waterfall,
} from "@/ui";
import { type Campaign, isOpenRun, useCampaign } from "@/ui/campaign";
import { runMark, runWord } from "@/ui/run-mark";
import { variablesOf } from "@/ui/variables";
import { WorkflowGraph } from "@/ui/workflow-graph";
import { Assignments } from "./campaign/Assignments";
import { Summary } from "./campaign/Summary";
import { RunActions } from "./RunActions";
import { detailOf, type Held, heldSteps, isReused, stateOf, wordOf } from "./steps";

type Run = Schemas["RunDetail"];
type Step = Schemas["RunTemplate"];

export default function RunDetails({ id }: DetailsProps) {
  const run = useQuery(apiQuery("/api/workflow-runs/{id}", { path: { id } }));
  // A pause changes the run and none of its tasks.
  useLive("stops", () => void refetch(["workflow-runs"]));
  const { data: campaign, error, isPending } = useCampaign(id, run.data?.status);
  const isOnPage = usePlace() === "page";
  const isReviewing = useSearch().item !== undefined;
  if (campaign && isOnPage && isReviewing) return <Embedded kind="diffs" id={id} skeleton={null} />;
  return (
    <Details<Run>
      // The page's layout depends on whether the run is a campaign.
      query={{ ...run, data: isPending ? undefined : run.data }}
      fills={isOnPage && !!campaign}
      title={(it) => it.workflow}
      mark={(it) => <Mark state={runMark(it.status)} title={runWord(it.status)} />}
      subtitle={(it) => (
        <>
          <span>{`${runWord(it.status)}, ${texts.version(it.version)}`}</span>
          {campaign && isOnPage && (
            <EntityLink kind="campaign" id={it.workflow} asPage className="text-accent-ink">
              {campaigns.open}
            </EntityLink>
          )}
        </>
      )}
      actions={(it) => <RunActions run={it} campaign={campaign} />}
    >
      {(it) => (
        <>
          {error && <Callout tone="failed" title={campaigns.notLoaded(explain(error))} />}
          <Standing run={it} />
          {campaign ? <CampaignBody run={it} campaign={campaign} /> : <RunBody run={it} />}
        </>
      )}
    </Details>
  );
}

/** The drawer leaves the table to the page, because the list below it has the same keys. */
function CampaignBody({ run, campaign }: { run: Run; campaign: Campaign }) {
  const tabs = [
    { id: "assignments", label: campaigns.assignments, content: <Assignments all={campaign.assignments} /> },
    { id: "run", label: campaigns.run, content: <div className="max-w-5xl pb-4"><RunBody run={run} /></div> },
  ];
  const isOnPage = usePlace() === "page";
  return (
    <>
      <Summary campaign={campaign} />
      {isOnPage ? (
        <Tabs tabs={tabs} />
      ) : (
        <>
          <EntityLink kind="campaign" id={run.workflow} asPage className="self-start text-sm text-accent-ink underline">
            {campaigns.open}
          </EntityLink>
          <RunBody run={run} />
        </>
      )}
    </>
  );
}

function RunBody({ run }: { run: Run }) {
  const { open } = useOpen();
  const held = useHeld(run);
  const holdOf = (step: Step) => held.get(step.key);
  const asked = [...held.values()].filter(({ status }) => status === "AWAITING_APPROVAL");
  const openTask = (key: string) => {
    const task = run.templates.find((it) => it.key === key)?.task_id;
    if (task) open("task", task);
  };
  const ended = run.templates.filter(({ status }) => !["BLOCKED", "IN_PROGRESS"].includes(status));
  const begun = run.templates.filter((step) => step.started_at);
  return (
    <div className="flex min-w-0 flex-col gap-4">
      {asked[0] && (
        <Callout
          tone="person"
          title={texts.waitsForPeople(asked.length)}
          action={<PageLink to="/inbox" search={{ item: asked[0].id }}>{texts.toInbox}</PageLink>}
        />
      )}
      <div className="grid grid-cols-2 gap-3 max-sm:*:last:col-span-2 sm:grid-cols-3">
        <Stat label={texts.steps} value={texts.stepsDone(ended.length, run.templates.length)} />
        <Stat label={texts.took} value={<Duration from={run.started_at} to={run.finished_at} />} />
        <Stat label={texts.cost} value={<Money usd={run.cost_usd} />} />
      </div>
      <Card title={texts.graph}>
        <WorkflowGraph
          label={texts.graphLabel(run.workflow)}
          templates={run.templates}
          describe={(step) => ({
            state: stateOf(step, holdOf(step)),
            detail: detailOf(step) || wordOf(step, holdOf(step)),
          })}
          onOpen={openTask}
        />
      </Card>
      <Card title={texts.timeline}>
        {begun.length === 0 ? (
          <p className="text-sm text-muted">{texts.notBegun}</p>
        ) : (
          <Waterfall
            label={texts.timeline}
            spans={begun.map((step) => ({
              id: step.key,
              label: step.key,
              start: step.started_at ?? run.started_at,
              end: step.finished_at,
              state: stateOf(step, holdOf(step)),
              cost: step.cost_usd,
            }))}
            onOpen={openTask}
          />
        )}
      </Card>
      <Card
        flush
        title={texts.costs}
        actions={
          <span className="text-sm">
            <PageLink to="/tasks" search={{ workflow_run_id: run.id }}>
              {texts.allTasks}
            </PageLink>
          </span>
        }
      >
        <Table caption={texts.costs} columns={columnsOf(run, holdOf)} rows={run.templates} rowKey={(it) => it.key} />
      </Card>
      {Object.keys(variablesOf(run.variables)).length > 0 && (
        <Card title={texts.variables}>
          <Json value={run.variables} />
        </Card>
      )}
      <Origin run={run} />
    </div>
  );
}

/** Why it does not go on. */
function Standing({ run }: { run: Run }) {
  const isOver = run.status === "FAILED" || run.status === "CANCELLED";
  return (
    <>
      {isOver && (
        <Callout
          tone={run.status === "FAILED" ? "failed" : "info"}
          title={run.status === "FAILED" ? texts.failedTitle : texts.cancelledTitle}
        >
          {run.reason}
        </Callout>
      )}
      {run.status === "PAUSED" && <Callout tone="info" title={texts.pausedTitle} />}
    </>
  );
}

/** What the steps wait for that are neither done nor at work. */
function useHeld(run: Run) {
  const enabled = isOpenRun(run.status);
  const tasksThat = (status: Schemas["TaskStatus"]) =>
    apiQuery("/api/tasks", { query: { workflow_run_id: run.id, status, limit: 200 } });
  const asking = useQuery({ ...tasksThat("AWAITING_APPROVAL"), enabled }).data?.items ?? [];
  const waiting = useQuery({ ...tasksThat("WAITING"), enabled }).data?.items ?? [];
  const tasks = enabled ? [...asking, ...waiting] : [];
  const path = { id: run.workflow_id };
  const templates = useQuery({
    ...wholeList("/api/workflows/{id}/templates", { path }),
    enabled: tasks.length > 0,
  });
  return heldSteps(run.templates, templates.data ?? [], tasks);
}

function columnsOf(run: Run, holdOf: (step: Step) => Held | undefined): Column<Step>[] {
  return [
    {
      id: "step",
      header: texts.step,
      width: "",
      phone: "title",
      cell: (step) => {
        const state = stateOf(step, holdOf(step));
        const label = <Mark state={state} label={step.key} title={wordOf(step, holdOf(step))} />;
        return (
          <div className="max-w-80 py-2">
            {step.task_id ? (
              <EntityLink kind="task" id={step.task_id}>
                {label}
              </EntityLink>
            ) : (
              label
            )}
            {(step.reason ?? isReused(step, run)) && (
              <div className="pl-6 text-xs break-words text-muted">{step.reason ?? texts.reused}</div>
            )}
          </div>
        );
      },
    },
    {
      id: "tasks",
      header: texts.tasks,
      width: "",
      align: "right",
      phone: "detail",
      cell: (step) => (typeof step.items === "number" ? texts.stepsDone(step.done, step.items) : null),
    },
    {
      id: "took",
      header: texts.took,
      width: "",
      align: "right",
      phone: "detail",
      cell: (step) => <Duration from={step.started_at} to={step.finished_at} />,
    },
    {
      id: "cost",
      header: texts.cost,
      width: "",
      align: "right",
      phone: "detail",
      cell: (step) => <Money usd={step.cost_usd} />,
    },
  ];
}

function Origin({ run }: { run: Run }) {
  const startedBy = () => {
    if (run.schedule_id) {
      return (
        <EntityLink kind="schedule" id={run.schedule_id}>
          {texts.bySchedule}
        </EntityLink>
      );
    }
    if (!run.started_by) return texts.byNobody;
    return <Account id={run.started_by} />;
  };
  return (
    <KeyValues
      items={[
        [texts.started, <Time key="at" at={run.started_at} />],
        [texts.startedBy, startedBy()],
        run.trust === "external" && [texts.trust, texts.outside],
        !!run.forked_from && [
          texts.forkedFrom,
          <EntityLink key="fork" kind="run" id={run.forked_from} />,
        ],
        [
          texts.workflow,
          <EntityLink key="workflow" kind="workflow" id={run.workflow_id}>
            {`${run.workflow} ${texts.version(run.version)}`}
          </EntityLink>,
        ],
        [texts.id, <ShortId key="id" id={run.id} />],
      ]}
    />
  );
}
