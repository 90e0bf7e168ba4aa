import { useState } from "react";
import type { Schemas } from "@/api";
import { Details, type DetailsProps, PageLink } from "@/app";
import { devartCommand, safeUrl } from "@/lib/format";
import { texts } from "@/texts/marketplace";
import {
  Callout,
  Card,
  Code,
  type Column,
  Count,
  Json,
  KeyValues,
  Money,
  Stat,
  Table,
  Time,
} from "@/ui";
import { variablesOf } from "@/ui/variables";
import { WorkflowGraph } from "@/ui/workflow-graph";
import { formatShare, type Item, StatusBadge, Tags } from "./item";
import { ItemActions } from "./ItemActions";
import { useItem } from "./use-item";

type WholeItem = Schemas["WholeItem"];

/** An item by its name, with the version that would be installed, or another that people choose. */
export default function ItemDetails({ id }: DetailsProps) {
  const [chosen, setChosen] = useState<{ name: string; version: string } | null>(null);
  const shown = useItem(id, chosen?.name === id ? chosen.version : null);
  return (
    <Details
      query={shown}
      title={({ item }) => item.name}
      subtitle={({ item }) => `${texts.types[item.type]}, ${item.version}`}
      actions={({ item }) => <ItemActions item={item} />}
    >
      {({ item, versions }) => (
        <Body
          item={item}
          versions={versions}
          choose={(version) => setChosen({ name: id, version })}
        />
      )}
    </Details>
  );
}

interface BodyProps {
  item: WholeItem;
  versions: readonly Item[];
  choose: (version: string) => void;
}

function Body({ item, versions, choose }: BodyProps) {
  return (
    <div className="flex min-w-0 flex-col gap-4">
      <Standing item={item} />
      {item.description && <p className="text-base break-words">{item.description}</p>}
      {item.tags.length > 0 && (
        <div className="flex flex-wrap gap-1">
          <Tags tags={item.tags} />
        </div>
      )}
      <Observed item={item} />
      {item.type === "WORKFLOW" ? <Steps item={item} /> : <Agent item={item} />}
      <Versions shown={item.version} versions={versions} choose={choose} />
      <Card title={texts.manifest}>
        <Json value={item.manifest} open={1} />
      </Card>
      <Card title={texts.fromTerminal}>
        <Code text={devartCommand("marketplace", "install", `${item.name}@${item.version}`)} />
      </Card>
    </div>
  );
}

function Standing({ item }: { item: WholeItem }) {
  if (item.status === "active") return null;
  if (item.status === "proposed") {
    return (
      <Callout
        tone="person"
        title={texts.proposedTitle}
        action={<PageLink to="/inbox" search={{ item: item.id }}>{texts.toInbox}</PageLink>}
      />
    );
  }
  return (
    <Callout
      tone="person"
      title={item.status === "yanked" ? texts.isYanked : texts.isDeprecated}
    >
      {item.status_reason}
    </Callout>
  );
}

/** What this version cost and how often it failed here. */
function Observed({ item: { observed, type } }: { item: WholeItem }) {
  return (
    <section className="flex flex-col gap-2">
      <h2 className="text-xs text-muted">{texts.observed}</h2>
      {observed.uses === 0 ? (
        <p className="text-sm">{texts.neverUsed}</p>
      ) : (
        <div className="grid grid-cols-2 gap-3 sm:grid-cols-4">
          <Stat label={texts.usesOf[type]} value={<Count value={observed.uses} />} />
          <Stat label={texts.failed} value={formatShare(observed.failure_rate)} />
          <Stat
            label={texts.usual}
            value={<Money usd={observed.p50_cost_usd} />}
            detail={texts.usualHint}
          />
          <Stat
            label={texts.high}
            value={<Money usd={observed.p95_cost_usd} />}
            detail={texts.highHint}
          />
        </div>
      )}
    </section>
  );
}

function Steps({ item }: { item: WholeItem }) {
  const { templates } = item.manifest as Schemas["NewWorkflow"];
  return (
    <Card title={texts.steps}>
      <WorkflowGraph
        label={texts.graphLabel(item.name)}
        templates={templates}
        describe={(it) => ({ detail: it.required_capabilities?.join(", ") })}
      />
    </Card>
  );
}

/** What publish_item lets through as the manifest of an agent. */
interface AgentManifest {
  capabilities?: string[];
  estimated_cost_usd?: number;
  repository?: { url?: string; digest?: string };
  configuration_schema?: unknown;
}

function Agent({ item }: { item: WholeItem }) {
  const manifest = item.manifest as AgentManifest;
  const { capabilities = [], repository, estimated_cost_usd } = manifest;
  const href = safeUrl(repository?.url);
  const hasConfiguration = Object.keys(variablesOf(manifest.configuration_schema)).length > 0;
  return (
    <Card title={texts.agent}>
      <div className="flex flex-col gap-4">
        <KeyValues
          items={[
            capabilities.length > 0 && [
              texts.capabilities,
              <span key="can" className="flex flex-wrap gap-1">
                <Tags tags={capabilities} />
              </span>,
            ],
            !!repository?.url && [
              texts.repository,
              href ? (
                <a key="url" href={href} target="_blank" rel="noreferrer" className="rounded text-accent-ink hover:underline">
                  {repository.url}
                </a>
              ) : (
                repository.url
              ),
            ],
            !!repository?.digest && [
              texts.digest,
              <code key="digest" className="font-mono text-xs break-all">{repository.digest}</code>,
            ],
            estimated_cost_usd !== undefined && [
              texts.estimate,
              <Money key="usd" usd={estimated_cost_usd} />,
            ],
          ]}
        />
        {hasConfiguration && (
          <div className="flex flex-col gap-1">
            <h3 className="text-sm text-muted">{texts.configuration}</h3>
            <Json value={manifest.configuration_schema} open={3} />
          </div>
        )}
      </div>
    </Card>
  );
}

interface VersionsProps {
  shown: string;
  versions: readonly Item[];
  choose: (version: string) => void;
}

function Versions({ shown, versions, choose }: VersionsProps) {
  const columns: Column<Item>[] = [
    {
      id: "version",
      header: texts.version,
      width: "",
      phone: "title",
      cell: ({ version }) =>
        version === shown ? (
          <span className="font-medium">{version}</span>
        ) : (
          <button
            type="button"
            aria-label={texts.show(version)}
            className="rounded text-accent-ink hover:underline"
            onClick={() => choose(version)}
          >
            {version}
          </button>
        ),
    },
    {
      id: "status",
      header: texts.status,
      width: "",
      phone: "detail",
      cell: (item) => <StatusBadge status={item.status} />,
    },
    {
      id: "uses",
      header: texts.uses,
      width: "",
      align: "right",
      cell: (item) => <Count value={item.observed.uses} />,
    },
    {
      id: "failed",
      header: texts.failed,
      width: "",
      align: "right",
      cell: (item) => formatShare(item.observed.failure_rate),
    },
    {
      id: "usual",
      header: texts.usual,
      width: "",
      align: "right",
      cell: (item) => <Money usd={item.observed.p50_cost_usd} />,
    },
    {
      id: "published",
      header: texts.published,
      width: "",
      align: "right",
      phone: "detail",
      cell: (item) => <Time at={item.created_at} />,
    },
  ];
  return (
    <Card flush title={texts.versions}>
      <Table caption={texts.versions} columns={columns} rows={versions} rowKey={(it) => it.id} />
    </Card>
  );
}
