import { Plus } from "lucide-react";
import { useState } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { Page, useCommands } from "@/app";
import { fixedList } from "@/live";
import { texts } from "@/texts/campaigns";
import { Async, Button, type Column, Count, DataTable, devartCommand, EmptyState, Mark, Money, Time } from "@/ui";
import { markOfRun } from "./campaign";
import { CampaignForm } from "./CampaignForm";

type Listed = Schemas["ListedCampaign"] & { id: string };

/** Charges and pull requests change no published table. */
const POLL_MS = 10_000;

export default function CampaignsPage() {
  const query = useQuery({ ...apiQuery("/api/campaigns", {}), refetchInterval: POLL_MS });
  const rule = devartCommand("github", "rules", "set", "acme/*", "--event", "work", "--capability", "coding", "--assignable");
  const [isCreating, setCreating] = useState(false);
  const create = () => setCreating(true);
  useCommands([{ title: texts.create.open, keys: "c", needs: "supervisor", run: create }]);
  const action = (
    <Button kind="primary" icon={Plus} needs="supervisor" keys="c" onClick={create}>
      {texts.create.open}
    </Button>
  );
  return (
    <Page title={texts.title} actions={action}>
      <Async query={query}>
        {({ items }) => (
          <DataTable
            list={fixedList(items.map((it) => ({ ...it, id: it.name })))}
            columns={columns}
            opens="campaign"
            label={texts.title}
            rowTone={(it) => (it.waiting_diffs > 0 ? "person" : undefined)}
            empty={
              <EmptyState title={texts.noCampaigns} command={rule}>
                {texts.noCampaignsBody}
              </EmptyState>
            }
          />
        )}
      </Async>
      {isCreating && <CampaignForm onClose={() => setCreating(false)} />}
    </Page>
  );
}

function count(id: "assignments" | "waiting_diffs" | "open_pull_requests" | "merged" | "failed", header: string): Column<Listed> {
  return {
    id,
    header,
    width: "96px",
    align: "right",
    sort: (it) => it[id],
    cell: (it) => (
      <span className={it[id] === 0 ? "text-faint" : ""}>
        <Count value={it[id]} />
      </span>
    ),
  };
}

const columns: Column<Listed>[] = [
  {
    id: "name",
    header: texts.name,
    width: "minmax(160px, 1fr)",
    phone: "title",
    sort: (it) => it.name,
    cell: ({ name, status }) => <Mark state={markOfRun(status).state} label={name} title={markOfRun(status).label} />,
  },
  count("assignments", texts.assignments),
  count("waiting_diffs", texts.diffs),
  count("open_pull_requests", texts.openPulls),
  count("merged", texts.mergedPulls),
  { ...count("failed", texts.failed), from: 860 },
  { id: "cost", header: texts.cost, width: "88px", align: "right", phone: "detail", sort: (it) => it.cost_usd, cell: (it) => <Money usd={it.cost_usd} /> },
  { id: "started", header: texts.started, width: "110px", align: "right", from: 960, phone: "detail", cell: (it) => <Time at={it.started_at} /> },
];
