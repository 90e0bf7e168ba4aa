import { Ellipsis, Plus, Trash2 } from "lucide-react";
import { useState } from "react";
import { api, isAtLeast, type Schemas, useMe } from "@/api";
import { useList } from "@/live";
import { texts } from "@/texts/settings";
import {
  Badge,
  Button,
  Card,
  EmptyState,
  ErrorState,
  IconButton,
  Menu,
  News,
  Skeleton,
  useAction,
  useConfirm,
} from "@/ui";
import { AccountKeyDialog, type IssuedKey } from "./AccountKeyDialog";
import { AccountKeys } from "./AccountKeys";
import { AccountProblem } from "./AccountProblem";

type Account = Schemas["ServiceAccount"];

/** Who scripts are, what each may do, and the keys that they sign in with. */
export function Accounts({ add }: { add: () => void }) {
  const accounts = useList("/api/service-accounts");
  if (accounts.error) return <ErrorState error={accounts.error} retry={accounts.retry} />;
  if (accounts.isLoading) return <Skeleton height={160} />;
  if (accounts.rows.length === 0) {
    return (
      <EmptyState
        title={texts.noAccounts}
        command={texts.noAccountsCommand}
        action={
          <Button icon={Plus} needs="supervisor" onClick={add}>
            {texts.addAccount}
          </Button>
        }
      >
        {texts.noAccountsBody}
      </EmptyState>
    );
  }
  return (
    <div className="relative flex flex-col gap-4 pb-6">
      <News count={accounts.news} show={accounts.showNews} className="absolute inset-x-0 top-2 z-10" />
      {accounts.rows.map((account) => (
        <AccountCard key={account.id} account={account} />
      ))}
      {accounts.hasMore && (
        <Button isBusy={accounts.isLoadingMore} onClick={accounts.loadMore} className="self-center">
          {texts.showMore}
        </Button>
      )}
    </div>
  );
}

function AccountCard({ account }: { account: Account }) {
  const me = useMe();
  const [issued, setIssued] = useState<IssuedKey | null>(null);
  // Nobody manages an account that may do more than they.
  const isMine = isAtLeast(me?.role, "supervisor") && isAtLeast(me?.role, account.role);
  return (
    <Card
      flush
      title={account.name}
      actions={isMine && <Actions account={account} onIssued={setIssued} />}
    >
      <p className="flex flex-wrap gap-1 px-4 pt-1 pb-3">
        <Badge>{texts.roles[account.role]}</Badge>
        {account.scopes.length === 0 && <Badge>{texts.onlyReads}</Badge>}
        {account.scopes.map((scope) => (
          <Badge key={scope}>{texts.scopeWords[scope]}</Badge>
        ))}
      </p>
      {account.problem && <AccountProblem account={account} />}
      <AccountKeys account={account} isMine={isMine} />
      {issued && (
        <AccountKeyDialog name={account.name} issued={issued} onClose={() => setIssued(null)} />
      )}
    </Card>
  );
}

interface ActionsProps {
  account: Account;
  onIssued: (key: IssuedKey) => void;
}

function Actions({ account, onIssued }: ActionsProps) {
  const { id, name, keys } = account;
  const confirm = useConfirm();
  const issue = useAction({
    run: (_, key) =>
      api.post("/api/service-accounts/{id}/keys", { path: { id }, body: {}, key }),
    touches: ["service-accounts"],
    onDone: onIssued,
  });
  const remove = useAction({
    run: (_, key) => api.delete("/api/service-accounts/{id}", { path: { id }, key }),
    touches: ["service-accounts"],
    done: texts.removed(name),
  });
  const ask = async () => {
    const sure = await confirm({
      title: texts.removeTitle(name),
      body: texts.removeBody,
      action: texts.remove,
    });
    if (sure) remove.start();
  };
  return (
    <>
      <Button
        size="sm"
        isBusy={issue.isBusy}
        blocked={keys.length >= 2 && texts.twoKeys}
        onClick={() => issue.start()}
      >
        {texts.newKey}
      </Button>
      <Menu
        trigger={<IconButton icon={Ellipsis} size="sm" label={texts.actionsFor(name)} />}
        items={[{ label: texts.remove, icon: Trash2, run: () => void ask() }]}
      />
    </>
  );
}
