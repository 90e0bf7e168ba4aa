import { Plus } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { Page, useCommands } from "@/app";
import { texts as policyTexts } from "@/texts/policies";
import { texts } from "@/texts/tools";
import { Async, Button, EmptyState, Skeleton, Tabs } from "@/ui";
import { ConnectionTable } from "./ConnectionTable";
import type { Draft } from "./policy";
import { PolicyList } from "./PolicyList";
import { NEW_RULE, type NewRule, RuleForm } from "./RuleForm";
import { RuleTable } from "./RuleTable";
import { ServerTable } from "./ServerTable";
import { ToolTable } from "./ToolTable";

const PolicyForm = lazy(() => import("./PolicyForm"));

const POLL_MS = 5_000;

export default function ToolsPage() {
  const catalog = useQuery({ ...apiQuery("/api/tools"), refetchInterval: POLL_MS });
  const [rule, setRule] = useState<NewRule | null>(null);
  const [draft, setDraft] = useState<Draft | null>(null);
  const write = () => setDraft({});
  useCommands([
    { title: policyTexts.write, keys: "c", needs: "admin", run: write },
    { title: texts.setRule, needs: "admin", run: () => setRule(NEW_RULE) },
  ]);
  const toolsTab = (
    <Async query={catalog} skeleton={<Skeleton height={144} />}>
      {({ tools }) => <ToolTable offered={tools} onSetRule={setRule} onWritePolicy={(tool) => setDraft({ tool })} />}
    </Async>
  );
  const serversTab = (
    <Async query={catalog} skeleton={<Skeleton height={144} />}>
      {({ servers, tools, rules }) => (
        <div className="flex flex-col gap-4 pb-6">
          {servers.length === 0 ? (
            <EmptyState title={texts.none} needs="admin" command={texts.noneCommand}>
              {texts.noneBody}
            </EmptyState>
          ) : (
            <ServerTable servers={servers} />
          )}
          {servers.some(({ account }) => account) && (
            <ConnectionTable hasCustomers={servers.some(({ account }) => account === "customer")} />
          )}
          <RuleTable rules={rules} tools={tools} onEdit={setRule} />
        </div>
      )}
    </Async>
  );
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={Plus} needs="admin" keys="c" onClick={write}>
          {policyTexts.write}
        </Button>
      }
    >
      <Tabs
        tabs={[
          { id: "tools", label: texts.title, content: toolsTab },
          { id: "policies", label: policyTexts.title, content: <PolicyList onEdit={(policy) => setDraft({ policy })} /> },
          { id: "servers", label: texts.serversAndRules, content: serversTab },
        ]}
      />
      {rule && <RuleForm initial={rule} onClose={() => setRule(null)} />}
      <Suspense>{draft && <PolicyForm {...draft} onClose={() => setDraft(null)} />}</Suspense>
    </Page>
  );
}
