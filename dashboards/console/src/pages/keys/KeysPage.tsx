import { Plus } from "lucide-react";
import { useState } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { Page, useCommands } from "@/app";
import { useList, wholeList } from "@/live";
import { texts } from "@/texts/keys";
import { Async, Button, Card, EmptyState, Skeleton } from "@/ui";
import { ClientSettings } from "./ClientSettings";
import { KeyForm } from "./KeyForm";
import { KeyTable } from "./KeyTable";
import { Privacy } from "./Privacy";
import { type Secret, SecretDialog } from "./SecretDialog";
import { Spending } from "./Spending";

/** Keys and their spending are not published as live changes. */
const POLL_MS = 15_000;

export default function KeysPage() {
  const allowance = useQuery({ ...apiQuery("/api/keys/allowance"), refetchInterval: POLL_MS });
  const own = useQuery({ ...wholeList("/api/keys", { query: { own: true } }), refetchInterval: POLL_MS });
  const all = useList("/api/keys");
  const others = all.rows.filter(({ is_own }) => !is_own);
  const [form, setForm] = useState<{ edited: Schemas["GatewayKey"] | null } | null>(null);
  const [secret, setSecret] = useState<Secret | null>(null);
  const create = () => setForm({ edited: null });
  useCommands([{ title: texts.create, keys: "c", run: create }]);
  const storesAll = allowance.data?.stores_personal_prompts ?? false;
  const table = { storesAll, onEdit: (edited: Schemas["GatewayKey"]) => setForm({ edited }), onIssued: setSecret };
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={Plus} keys="c" onClick={create}>
          {texts.create}
        </Button>
      }
    >
      <div className="flex flex-col gap-4 pb-6">
        <Async query={allowance} skeleton={<Skeleton height={144} />}>
          {(found) => (
            <div className="grid gap-4 lg:grid-cols-2">
              <Spending allowance={found} />
              <Privacy allowance={found} />
            </div>
          )}
        </Async>
        <Async query={own} skeleton={<Skeleton height={96} />}>
          {(keys) =>
            keys.length === 0 ? (
              <EmptyState title={texts.none} needs="viewer" command={texts.noneCommand}>
                {texts.noneBody}
              </EmptyState>
            ) : (
              <KeyTable title={texts.own} keys={keys} {...table} />
            )
          }
        </Async>
        <Card title={texts.connect}>
          <ClientSettings secret={texts.placeholder} allowed={null} />
        </Card>
        {others.length > 0 && <KeyTable title={texts.others} keys={others} {...table} />}
        {all.hasMore && <Button onClick={() => all.loadMore()}>{texts.showMore}</Button>}
      </div>
      {form && <KeyForm edited={form.edited} storesAll={storesAll} onIssued={setSecret} onClose={() => setForm(null)} />}
      {secret && <SecretDialog secret={secret} onClose={() => setSecret(null)} />}
    </Page>
  );
}
