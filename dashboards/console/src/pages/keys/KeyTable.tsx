import { Ellipsis, Pencil, RefreshCw, Trash2 } from "lucide-react";
import { api, type Schemas, useCan } from "@/api";
import { texts } from "@/texts/keys";
import { Badge, Button, Card, type Column, Menu, Money, Table, Time, useAction, useConfirm } from "@/ui";
import type { Secret } from "./SecretDialog";

type Key = Schemas["GatewayKey"];

interface Handlers {
  onEdit: (key: Key) => void;
  onIssued: (secret: Secret) => void;
}

interface KeyTableProps extends Handlers {
  title: string;
  keys: readonly Key[];
  /** The project stores the prompts of all personal keys. */
  storesAll: boolean;
}

export function KeyTable({ title, keys, storesAll, ...handlers }: KeyTableProps) {
  const shown: Column<Key>[] = [
    ...columns.filter(({ id }) => id !== "owner" || keys.some(({ is_own }) => !is_own)),
    {
      id: "prompts",
      header: texts.prompts,
      width: "auto",
      cell: ({ store_prompts, user_id }) => (store_prompts || (storesAll && user_id) ? texts.stored : texts.private),
    },
    { id: "actions", header: "", width: "auto", align: "right", phone: "detail", cell: (row) => <Actions row={row} {...handlers} /> },
  ];
  return (
    <Card flush title={title}>
      <Table caption={title} columns={shown} rows={keys} rowKey={({ id }) => id} />
    </Card>
  );
}

const timeOrNever = (at: string | null) => (at ? <Time at={at} /> : <span className="text-muted">{texts.never}</span>);

const columns: Column<Key>[] = [
  {
    id: "name",
    header: texts.name,
    width: "auto",
    phone: "title",
    cell: ({ name, prefix, status }) => (
      <span className="flex min-w-0 flex-wrap items-center gap-x-2">
        <span className="font-medium wrap-anywhere">{name}</span>
        <code className="font-mono text-xs text-muted">{prefix}</code>
        {status !== "active" && <Badge tone="amber">{texts.statuses[status]}</Badge>}
      </span>
    ),
  },
  { id: "owner", header: texts.owner, width: "auto", cell: ({ user_id, owner }) => (user_id ? (owner ?? texts.deletedUser) : texts.application) },
  { id: "models", header: texts.models, width: "auto", cell: ({ models }) => (models ? models.join(", ") || texts.nothing : texts.all) },
  {
    id: "spent",
    header: texts.spent,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: ({ spent_usd, budget_usd, period }) => (
      <>
        <Money usd={spent_usd} of={budget_usd} /> <span className="text-muted">{texts.spentIn[period ?? "month"]}</span>
      </>
    ),
  },
  { id: "used", header: texts.lastUsed, width: "auto", cell: ({ last_used_at }) => timeOrNever(last_used_at ?? null) },
  { id: "expires", header: texts.expires, width: "auto", cell: ({ expires_at }) => timeOrNever(expires_at ?? null) },
];

function Actions({ row, onEdit, onIssued }: Handlers & { row: Key }) {
  const { id, name, models = null, is_own, user_id } = row;
  const can = useCan();
  const confirm = useConfirm();
  const rotation = useAction<void, Schemas["IssuedGatewayKey"]>({
    run: (_, key) => api.post("/api/keys/{id}/rotate", { path: { id }, body: { grace_seconds: 0 }, key }),
    touches: ["keys"],
    onDone: (issued) => onIssued({ ...issued, models }),
  });
  const revocation = useAction({
    run: (_, key) => api.delete("/api/keys/{id}", { path: { id }, key }),
    touches: ["keys"],
    done: texts.revoked,
  });
  if (!is_own && !can("admin")) return null;
  const rotate = async () => {
    if (await confirm({ title: texts.rotateTitle(name), body: texts.rotateBody, action: texts.rotate })) rotation.start();
  };
  const revoke = async () => {
    if (await confirm({ title: texts.revokeTitle(name), body: texts.revokeBody, action: texts.revoke })) revocation.start();
  };
  const mayChange = is_own || user_id === null;
  return (
    <Menu
      trigger={<Button kind="quiet" size="sm" icon={Ellipsis} aria-label={texts.actionsFor(name)} />}
      items={[
        mayChange && { label: texts.edit, icon: Pencil, run: () => onEdit(row) },
        mayChange && { label: texts.rotate, icon: RefreshCw, run: () => void rotate() },
        { label: texts.revoke, icon: Trash2, run: () => void revoke() },
      ]}
    />
  );
}
