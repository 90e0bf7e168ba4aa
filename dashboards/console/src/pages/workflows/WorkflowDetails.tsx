import { Ellipsis, Pencil, Play, Power } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, type Schemas, useCan, useQuery } from "@/api";
import { Details, type DetailsProps, EntityLink, PageLink, useCommands } from "@/app";
import { wholeList } from "@/live";
import { texts } from "@/texts/workflows";
import {
  Async,
  Badge,
  Button,
  Callout,
  Card,
  Code,
  type Column,
  Duration,
  IconButton,
  Json,
  KeyValues,
  Mark,
  Menu,
  Money,
  Skeleton,
  Switch,
  Table,
  Time,
  useAction,
} from "@/ui";
import { runMark, runWord } from "@/ui/run-mark";
import { schemaOf, takesNothing } from "@/ui/variables";
import { type Assign, assignsOf, budgetOf } from "@/ui/workflow-definition";
import { WorkflowGraph } from "@/ui/workflow-graph";
import { runCommand } from "./command";
import { DefinitionForm } from "./DefinitionForm";
import { repositoriesOf, StepCard } from "./StepCard";
import { TriggerForm } from "./TriggerForm";

type Workflow = Schemas["Workflow"];

export default function WorkflowDetails({ id }: DetailsProps) {
  const workflow = useQuery(apiQuery("/api/workflows/{id}", { path: { id } }));
  return (
    <Details
      query={workflow}
      title={(it) => it.name}
      subtitle={(it) => `${texts.version} ${it.version}`}
      actions={(it) => <Actions workflow={it} />}
    >
      {(it) => <Body key={it.id} workflow={it} />}
    </Details>
  );
}

function Actions({ workflow }: { workflow: Workflow }) {
  const [shown, setShown] = useState<"run" | "edit" | null>(null);
  const activation = useActivation();
  const { is_active } = workflow;
  useCommands([
    is_active && { title: texts.run, keys: "r", needs: "supervisor", run: () => setShown("run") },
    { title: texts.edit, keys: "e", needs: "supervisor", run: () => setShown("edit") },
  ]);
  const close = () => setShown(null);
  return (
    <>
      <Button
        kind="primary"
        icon={Play}
        needs="supervisor"
        keys="r"
        blocked={!is_active && texts.notActive}
        onClick={() => setShown("run")}
      >
        {texts.run}
      </Button>
      <Menu
        trigger={<IconButton icon={Ellipsis} label={texts.more} />}
        items={[
          {
            label: texts.edit, icon: Pencil, keys: "e", needs: "supervisor", run: () => setShown("edit"),
          },
          {
            label: is_active ? texts.deactivate : texts.activate,
            icon: Power,
            needs: "supervisor",
            run: () => activation.start({ id: workflow.id, active: !is_active }),
          },
        ]}
      />
      {shown === "run" && <TriggerForm workflow={workflow} onClose={close} />}
      {shown === "edit" && <DefinitionForm workflow={workflow} onClose={close} />}
    </>
  );
}

function useActivation() {
  return useAction({
    run: ({ id, active }: { id: string; active: boolean }, key) =>
      api.put("/api/workflows/{id}/activation", { path: { id }, body: { active }, key }),
    touches: ["workflows", "schedules"],
    done: (answer) => (answer.is_active ? texts.activated : texts.deactivated),
  });
}

function Body({ workflow }: { workflow: Workflow }) {
  const schema = schemaOf(workflow.variables_schema);
  const budget = budgetOf(workflow);
  return (
    <div className="flex min-w-0 flex-col gap-4">
      {!workflow.is_active && <Callout tone="info" title={texts.notActive} />}
      {workflow.description && <p className="text-base break-words">{workflow.description}</p>}
      <KeyValues items={[budget !== undefined && [texts.runBudget, <Money usd={budget} />]]} />
      <Steps workflow={workflow} />
      <Runs workflow={workflow} />
      <Events workflow={workflow} />
      <Versions workflow={workflow} />
      {!takesNothing(schema) && (
        <Card title={texts.variables}>
          <Json value={workflow.variables_schema} open={3} />
        </Card>
      )}
      <Card title={texts.fromTerminal}>
        <Code text={runCommand(workflow.name, schema)} />
      </Card>
    </div>
  );
}

function Steps({ workflow }: { workflow: Workflow }) {
  const path = { id: workflow.id };
  const templates = useQuery(wholeList("/api/workflows/{id}/templates", { path }));
  const [chosen, setChosen] = useState<string | null>(null);
  const assigns = assignsOf(workflow);
  return (
    <Card title={texts.graph}>
      <Async query={templates} skeleton={<Skeleton height={120} />}>
        {(items) => {
          const step = items.find((it) => it.key === chosen);
          return (
            <div className="flex flex-col gap-4">
              <WorkflowGraph
                label={texts.graphLabel(workflow.name)}
                templates={items}
                describe={(it) => ({ detail: hintOf(it, assigns.get(it.key)) })}
                openKey={chosen}
                onOpen={(key) => setChosen(key === chosen ? null : key)}
              />
              {step ? (
                <StepCard step={step} assign={assigns.get(step.key)} />
              ) : (
                <p className="text-xs text-muted">{texts.chooseStep}</p>
              )}
            </div>
          );
        }}
      </Async>
    </Card>
  );
}

/** What is special about a step, below its name. */
function hintOf(step: Schemas["Template"], assign: Assign | undefined): string | undefined {
  if (assign && !step.for_each) return texts.assigns(repositoriesOf(assign));
  if (step.needs_approval) return texts.approval;
  if (step.for_each) return `${texts.forEach} ${step.for_each}`;
  if (step.condition) return `${texts.condition} ${step.condition}`;
  return step.required_capabilities.join(", ") || undefined;
}

function Runs({ workflow }: { workflow: Workflow }) {
  const query = { workflow_id: workflow.id, limit: 8 };
  const runs = useQuery(apiQuery("/api/workflow-runs", { query }));
  return (
    <Card
      flush
      title={texts.runs}
      actions={
        <span className="text-sm">
          <PageLink to="/runs" search={{ workflow_id: workflow.id }}>
            {texts.allRuns}
          </PageLink>
        </span>
      }
    >
      <Async query={runs} skeleton={<Skeleton height={72} />}>
        {({ items }) =>
          items.length === 0 ? (
            <p className="px-4 pt-1 pb-4 text-sm text-muted">{texts.noRuns}</p>
          ) : (
            <Table caption={texts.runs} columns={runColumns} rows={items} rowKey={(run) => run.id} />
          )
        }
      </Async>
    </Card>
  );
}

const runColumns: Column<Schemas["Run"]>[] = [
  {
    id: "status",
    header: texts.status,
    width: "",
    phone: "title",
    cell: (run) => (
      <EntityLink kind="run" id={run.id}>
        <Mark state={runMark(run.status)} label={runWord(run.status)} />
      </EntityLink>
    ),
  },
  {
    id: "started",
    header: texts.startedAt,
    width: "",
    align: "right",
    phone: "detail",
    cell: (run) => <Time at={run.started_at} />,
  },
  {
    id: "took",
    header: texts.took,
    width: "",
    align: "right",
    phone: "detail",
    cell: (run) => <Duration from={run.started_at} to={run.finished_at} />,
  },
  {
    id: "cost",
    header: texts.cost,
    width: "",
    align: "right",
    phone: "detail",
    cell: (run) => <Money usd={run.cost_usd} />,
  },
];

/** Whose pull requests, and other events, start it by themselves. */
function Events({ workflow }: { workflow: Workflow }) {
  const rules = useQuery(apiQuery("/api/github/rules", { query: { limit: Infinity } }));
  return (
    <Card
      title={texts.events}
      actions={
        <span className="text-sm">
          <PageLink to="/settings" search={{ tab: "github" }}>
            {texts.allRules}
          </PageLink>
        </span>
      }
    >
      <Async query={rules} skeleton={<Skeleton />}>
        {({ items }) => {
          const own = items.filter((rule) => rule.workflow === workflow.name);
          return (
            <p className="flex flex-wrap gap-1 text-sm text-muted">
              {own.length === 0 && texts.noEvents}
              {own.map(({ id, repository, event }) => (
                <Badge key={id}>{event === "pull_request" ? repository : `${repository} ${event}`}</Badge>
              ))}
            </p>
          );
        }}
      </Async>
    </Card>
  );
}

function Versions({ workflow }: { workflow: Workflow }) {
  const query = { name: workflow.name, limit: 50 };
  const versions = useQuery(apiQuery("/api/workflows", { query }));
  const activation = useActivation();
  const can = useCan();
  const columns: Column<Workflow>[] = [
    {
      id: "version",
      header: texts.version,
      width: "",
      phone: "title",
      cell: (it) =>
        it.id === workflow.id ? (
          <span className="font-medium">{texts.versionOf(it.version)}</span>
        ) : (
          <EntityLink kind="workflow" id={it.id}>
            {texts.versionOf(it.version)}
          </EntityLink>
        ),
    },
    {
      id: "created",
      header: texts.createdAt,
      width: "",
      align: "right",
      phone: "detail",
      cell: (it) => <Time at={it.created_at} />,
    },
    {
      id: "active",
      header: texts.active,
      width: "",
      align: "right",
      phone: "detail",
      cell: (it) =>
        can("supervisor") ? (
          <Switch
            aria-label={texts.activeOf(it.version)}
            value={it.is_active}
            disabled={activation.isBusy}
            onChange={(active) => activation.start({ id: it.id, active })}
          />
        ) : (
          <Badge tone={it.is_active ? "green" : "neutral"}>
            {it.is_active ? texts.active : texts.inactive}
          </Badge>
        ),
    },
  ];
  return (
    <Card flush title={texts.versions}>
      <Async query={versions} skeleton={<Skeleton height={72} />}>
        {({ items }) => (
          <Table caption={texts.versions} columns={columns} rows={items} rowKey={(it) => it.id} />
        )}
      </Async>
    </Card>
  );
}
