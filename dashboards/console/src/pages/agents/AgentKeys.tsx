import { KeyRound } from "lucide-react";
import { useState } from "react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/agents";
import { Button, Card, type Column, Table, Time, useAction, useConfirm } from "@/ui";
import { AgentKeyDialog } from "./AgentKeyDialog";
import type { AgentDetail, AgentKey } from "./types";

/** The keys that work. A new one is made beside them, so that replacing one interrupts nothing. */
export function AgentKeys({ agent }: { agent: AgentDetail }) {
  const [issued, setIssued] = useState<Schemas["IssuedKey"] | null>(null);
  const create = useAction({
    run: (_, key) =>
      api.post("/api/agents/{id}/keys", { path: { id: agent.id }, body: {}, key }),
    touches: ["agents"],
    onDone: setIssued,
  });
  const columns: Column<AgentKey>[] = [
    {
      id: "key",
      header: texts.key,
      width: "auto",
      phone: "title",
      cell: ({ key_id }) => <span className="font-mono text-xs">{key_id}</span>,
    },
    {
      id: "created",
      header: texts.created,
      width: "auto",
      align: "right",
      phone: "detail",
      cell: ({ created_at }) => <Time at={created_at} />,
    },
    {
      id: "expires",
      header: texts.expires,
      width: "auto",
      align: "right",
      cell: ({ expires_at }) =>
        expires_at ? <Time at={expires_at} /> : <span className="text-muted">{texts.never}</span>,
    },
    {
      id: "revoke",
      header: "",
      width: "auto",
      align: "right",
      phone: "detail",
      cell: ({ key_id }) => <RevokeKey agent={agent} keyId={key_id} />,
    },
  ];
  return (
    <Card
      flush
      title={texts.keys}
      actions={
        <Button
          size="sm"
          icon={KeyRound}
          needs="supervisor"
          isBusy={create.isBusy}
          onClick={() => create.start()}
        >
          {texts.newKey}
        </Button>
      }
    >
      {agent.keys.length === 0 ? (
        <p className="px-4 pt-1 pb-4 text-sm text-muted">{texts.noKeys}</p>
      ) : (
        <Table
          caption={texts.keys}
          columns={columns}
          rows={agent.keys}
          rowKey={(key) => key.key_id}
        />
      )}
      {issued && <AgentKeyDialog agent={agent} issued={issued} onClose={() => setIssued(null)} />}
    </Card>
  );
}

function RevokeKey({ agent, keyId }: { agent: AgentDetail; keyId: string }) {
  const confirm = useConfirm();
  const revoke = useAction({
    run: (_, key) =>
      api.delete("/api/agents/{id}/keys/{key_id}", { path: { id: agent.id, key_id: keyId }, key }),
    touches: ["agents"],
    done: texts.revoked,
  });
  const ask = async () => {
    const isSure = await confirm({
      title: texts.revokeTitle(keyId, agent.name),
      body: texts.revokeBody,
      action: texts.revokeAction,
    });
    if (isSure) revoke.start();
  };
  return (
    <Button
      size="sm"
      kind="quiet"
      needs="supervisor"
      isBusy={revoke.isBusy}
      aria-label={`${texts.revoke} ${keyId}`}
      onClick={() => void ask()}
    >
      {texts.revoke}
    </Button>
  );
}
