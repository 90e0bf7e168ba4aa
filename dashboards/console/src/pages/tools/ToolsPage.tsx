import { Plus } from "lucide-react";
import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { Page, useCommands } from "@/app";
import { texts } from "@/texts/tools";
import { Async, Button, EmptyState, Skeleton } from "@/ui";
import { ConnectionTable } from "./ConnectionTable";
import { type NewRule, RuleForm } from "./RuleForm";
import { RuleTable } from "./RuleTable";
import { ServerTable } from "./ServerTable";
import { ToolTable } from "./ToolTable";

const POLL_MS = 5_000;

export default function ToolsPage() {
  const catalog = useQuery({ ...apiQuery("/api/tools"), refetchInterval: POLL_MS });
  const [rule, setRule] = useState<NewRule | null>(null);
  const add = () => setRule({ pattern: "", action: "ask" });
  useCommands([{ title: texts.setRule, keys: "c", needs: "admin", run: add }]);
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={Plus} needs="admin" keys="c" onClick={add}>
          {texts.setRule}
        </Button>
      }
    >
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
            {tools.length > 0 && <ToolTable tools={tools} onEdit={setRule} />}
          </div>
        )}
      </Async>
      {rule && <RuleForm initial={rule} onClose={() => setRule(null)} />}
    </Page>
  );
}
