import { api, type Schemas } from "@/api";
import { texts } from "@/texts/settings";
import { Button, Callout, useAction, useConfirm } from "@/ui";

/** Why a service account does not work, and the way to fix it. */
export function AccountProblem({ account: { id, name, keys } }: { account: Schemas["ServiceAccount"] }) {
  const confirm = useConfirm();
  const adopt = useAction({
    run: (_, key) => api.post("/api/service-accounts/{id}/adopt", { path: { id }, key }),
    touches: ["service-accounts"],
  });
  const ask = async () => {
    if (await confirm({ title: texts.adoptTitle(name), body: texts.adoptBody, action: texts.adoptAction, isHarmless: true })) adopt.start();
  };
  const hasKeys = keys.some(({ expires_at }) => !expires_at || Date.parse(expires_at) > Date.now());
  const action = hasKeys && (
    <Button size="sm" needs="admin" isBusy={adopt.isBusy} onClick={() => void ask()}>
      {texts.adopt}
    </Button>
  );
  return (
    <div className="px-4 pb-3">
      <Callout tone="person" title={texts.broken} action={action}>
        {hasKeys ? texts.brokenBody : texts.keylessBody}
      </Callout>
    </div>
  );
}
