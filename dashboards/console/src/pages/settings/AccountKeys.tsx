import { api, type Schemas } from "@/api";
import { texts } from "@/texts/settings";
import { Button, type Column, Table, Time, useAction, useConfirm } from "@/ui";

type Account = Schemas["ServiceAccount"];
type AccountKey = Schemas["AccountKey"];

interface AccountKeysProps {
  account: Account;
  /** Whether who looks at it may revoke them. */
  isMine: boolean;
}

/** The keys that work. */
export function AccountKeys({ account, isMine }: AccountKeysProps) {
  if (account.keys.length === 0) {
    return <p className="border-t px-4 py-3 text-sm text-muted">{texts.noKeys}</p>;
  }
  const revoke: Column<AccountKey> = {
    id: "revoke",
    header: "",
    width: "",
    align: "right",
    phone: "detail",
    cell: ({ key_id }) => <RevokeKey account={account} keyId={key_id} />,
  };
  return (
    <div className="border-t">
      <Table
        caption={texts.key}
        columns={isMine ? [...columns, revoke] : columns}
        rows={account.keys}
        rowKey={({ key_id }) => key_id}
      />
    </div>
  );
}

const columns: Column<AccountKey>[] = [
  {
    id: "key",
    header: texts.key,
    width: "",
    phone: "title",
    cell: ({ key_id }) => <span className="font-mono text-xs">{key_id}</span>,
  },
  {
    id: "made",
    header: texts.made,
    width: "",
    align: "right",
    cell: ({ created_at }) => <Time at={created_at} />,
  },
  {
    id: "ends",
    header: texts.keyEnds,
    width: "",
    align: "right",
    phone: "detail",
    cell: ({ expires_at }) => (expires_at ? <Time at={expires_at} /> : texts.never),
  },
];

function RevokeKey({ account: { id, name }, keyId }: { account: Account; keyId: string }) {
  const confirm = useConfirm();
  const revoke = useAction({
    run: (_, key) =>
      api.delete("/api/service-accounts/{id}/keys/{key_id}", {
        path: { id, key_id: keyId },
        key,
      }),
    touches: ["service-accounts"],
    done: texts.revoked,
  });
  const ask = async () => {
    const sure = await confirm({
      title: texts.revokeTitle(keyId, name),
      body: texts.revokeBody,
      action: texts.revokeAction,
    });
    if (sure) revoke.start();
  };
  return (
    <Button
      size="sm"
      kind="quiet"
      isBusy={revoke.isBusy}
      aria-label={`${texts.revoke} ${keyId}`}
      onClick={() => void ask()}
    >
      {texts.revoke}
    </Button>
  );
}
