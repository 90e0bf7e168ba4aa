import { Pencil, Trash2 } from "lucide-react";
import { useState } from "react";
import { api, type Schemas, useQuery } from "@/api";
import { wholeList } from "@/live";
import { texts } from "@/texts/deployments";
import { Async, Badge, Card, type Column, IconButton, Table, useAction, useConfirm } from "@/ui";
import { DeploymentForm } from "./DeploymentForm";
import { Health } from "./Health";

type Deployment = Schemas["ModelDeployment"];

/** Health is not published as live changes. */
const POLL_MS = 5_000;

/** The deployments of the models that have several. */
export function Deployments() {
  const query = useQuery({ ...wholeList("/api/model-deployments"), refetchInterval: POLL_MS });
  return (
    <Async query={query} skeleton={<></>}>
      {(all) => <DeploymentTable all={all} />}
    </Async>
  );
}

function DeploymentTable({ all }: { all: readonly Deployment[] }) {
  const [edited, setEdited] = useState<Deployment | null>(null);
  const share = ({ model_id, weight }: Deployment) =>
    weight / all.reduce((sum, other) => sum + (other.model_id === model_id ? other.weight : 0), 0);
  const rows = all.filter((row) => share(row) < 1).sort((a, b) => a.model.localeCompare(b.model) || a.id.localeCompare(b.id));
  if (rows.length === 0) return null;
  const columns: Column<Deployment>[] = [
    { id: "model", header: texts.model, width: "auto", phone: "title", cell: ({ model }) => model },
    {
      id: "provider",
      header: texts.provider,
      width: "auto",
      phone: "detail",
      cell: ({ provider, upstream, is_primary, cooling_until }) => (
        <span className="flex flex-wrap items-center gap-x-2">
          {`${provider} / ${upstream}`}
          {is_primary && <Badge>{texts.primary}</Badge>}
          {cooling_until && <Badge tone="amber">{texts.cooling}</Badge>}
        </span>
      ),
    },
    {
      id: "health",
      header: texts.health,
      width: "auto",
      phone: "detail",
      cell: ({ health, last_error }) => <Health model={{ health, last_error: health === "ok" ? null : last_error, last_error_at: null }} />,
    },
    { id: "weight", header: texts.weight, width: "auto", cell: (row) => texts.weightOf(row.weight, share(row)) },
    {
      id: "actions",
      header: "",
      width: "auto",
      align: "right",
      phone: "detail",
      cell: (row) => <Actions deployment={row} onEdit={() => setEdited(row)} />,
    },
  ];
  return (
    <Card flush title={texts.title}>
      <Table caption={texts.title} columns={columns} rows={rows} rowKey={({ id }) => id} />
      {edited && <DeploymentForm model={{ id: edited.model_id, name: edited.model }} edited={edited} onClose={() => setEdited(null)} />}
    </Card>
  );
}

function Actions({ deployment: { id, model, provider }, onEdit }: { deployment: Deployment; onEdit: () => void }) {
  const confirm = useConfirm();
  const remove = useAction({
    run: (_, key) => api.delete("/api/model-deployments/{id}", { path: { id }, key }),
    touches: ["models", "model-deployments", "rate-limits"],
    done: texts.removed,
  });
  const ask = async () => {
    if (await confirm({ title: texts.removeTitle(model, provider), body: texts.removeBody, action: texts.remove })) {
      remove.start();
    }
  };
  return (
    <span className="flex items-center justify-end gap-x-2 py-1">
      <IconButton size="sm" icon={Pencil} label={texts.edit} needs="installation" onClick={onEdit} />
      <IconButton size="sm" icon={Trash2} label={texts.remove} needs="installation" isBusy={remove.isBusy} onClick={() => void ask()} />
    </span>
  );
}
