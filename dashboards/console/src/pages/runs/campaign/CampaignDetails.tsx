import { useState } from "react";
import { explain } from "@/api";
import { Details, type DetailsProps, Embedded, EntityLink, usePlace, useSearch } from "@/app";
import { texts } from "@/texts/campaigns";
import { Button, Callout, type Column, Mark, Money, Table, Tabs, Time } from "@/ui";
import { STEPS } from "@/ui/assignment-steps";
import { type Campaign, type CampaignRow, useNamedCampaign } from "@/ui/campaign";
import { StepDialog, type StepRequest } from "@/ui/step-dialog";
import { Assignments } from "./Assignments";
import { markOfRun, rowsFor } from "./campaign";
import { CampaignActions } from "./CampaignActions";
import { StandingOrder } from "./MergeOrder";
import { Previews } from "./Previews";
import { Summary } from "./Summary";

type Begin = (request: StepRequest) => void;

/** All runs of a campaign. `id` is its name. */
export default function CampaignDetails({ id }: DetailsProps) {
  const query = useNamedCampaign(id);
  const isOnPage = usePlace() === "page";
  const isReviewing = useSearch().item !== undefined;
  const [request, setRequest] = useState<StepRequest>();
  if (query.data && isOnPage && isReviewing) return <Embedded kind="namedDiffs" id={id} skeleton={null} />;
  return (
    <Details<Campaign>
      query={query}
      fills={isOnPage}
      title={(it) => it.workflow}
      mark={({ status }) => <Mark state={markOfRun(status).state} title={markOfRun(status).label} />}
      subtitle={(it) => markOfRun(it.status).label}
      actions={(it) => isOnPage && <CampaignActions campaign={it} begin={setRequest} />}
    >
      {(it) => (
        <>
          {query.error && <Callout tone="failed" title={texts.notLoaded(explain(query.error))} />}
          <StandingOrder campaign={it} />
          <EarlierWork rows={rowsFor("redo", it.assignments)} begin={setRequest} />
          <Summary campaign={it} />
          {isOnPage ? (
            <Body campaign={it} begin={setRequest} />
          ) : (
            <EntityLink kind="campaign" id={id} asPage className="self-start text-sm text-accent-ink underline">
              {texts.open}
            </EntityLink>
          )}
          {request && <StepDialog {...request} onClose={() => setRequest(undefined)} />}
        </>
      )}
    </Details>
  );
}

function Body({ campaign, begin }: { campaign: Campaign; begin: Begin }) {
  const { workflow, assignments, runs } = campaign;
  const bulk = (rows: CampaignRow[], clear: () => void) =>
    STEPS.map((step) => (
      <Button
        key={step}
        size="sm"
        onClick={() => {
          begin({ step, targets: rows.map(({ id, repository }) => ({ id, repository, isChosen: true })) });
          clear();
        }}
      >
        {texts.steps[step].label}
      </Button>
    ));
  const previews = assignments.filter((it) => it.has_preview).length;
  const tabs = [
    { id: "assignments", label: texts.assignments, content: <Assignments all={assignments} bulk={bulk} /> },
    ...(previews > 0 ? [{ id: "previews", label: texts.previews, count: previews, content: <Previews name={workflow} count={previews} /> }] : []),
    {
      id: "runs",
      label: texts.runs,
      content: (
        <div className="max-w-3xl rounded border bg-surface">
          <Table caption={texts.runs} columns={runColumns} rows={runs} rowKey={(it) => it.id} />
        </div>
      ),
    },
  ];
  return <Tabs tabs={tabs} />;
}

function EarlierWork({ rows, begin }: { rows: CampaignRow[]; begin: Begin }) {
  if (rows.length === 0) return null;
  const action = (
    <Button size="sm" needs="supervisor" onClick={() => begin({ step: "redo", targets: rows })}>
      {texts.steps.redo.label}
    </Button>
  );
  return <Callout tone="person" title={texts.earlierWork(rows.length)} action={action} />;
}

const runColumns: Column<Campaign["runs"][number]>[] = [
  {
    id: "run",
    header: texts.state,
    width: "",
    phone: "title",
    cell: ({ id, status }) => (
      <EntityLink kind="run" id={id} asPage>
        <Mark {...markOfRun(status)} />
      </EntityLink>
    ),
  },
  { id: "started", header: texts.started, width: "", phone: "detail", cell: (it) => <Time at={it.started_at} /> },
  { id: "cost", header: texts.cost, width: "", align: "right", phone: "detail", cell: (it) => <Money usd={it.cost_usd} of={it.budget_usd} /> },
];
