import { Plus } from "lucide-react";
import { useState } from "react";
import { useQuery } from "@/api";
import { Page, useCommands } from "@/app";
import { wholeList } from "@/live";
import { texts } from "@/texts/models";
import { Async, Button, EmptyState, Skeleton } from "@/ui";
import { BudgetsCard } from "@/ui/budgets-card";
import { Connect } from "./Connect";
import { Deployments } from "./Deployments";
import { ModelForm } from "./ModelForm";
import { ModelTable } from "./ModelTable";

/** Health is not published as live changes. */
const POLL_MS = 10_000;

export default function ModelsPage() {
  const models = useQuery({ ...wholeList("/api/models"), refetchInterval: POLL_MS });
  const [isAdding, setAdding] = useState(false);
  const [chosen, setChosen] = useState<string | null>(null);
  const add = () => setAdding(true);
  useCommands([{ title: texts.add, keys: "c", needs: "installation", run: add }]);
  const names = models.data?.map(({ name }) => name) ?? [];
  const shown = names.find((name) => name === chosen) ?? names.find((name) => !name.includes("*")) ?? names[0];
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={Plus} needs="installation" keys="c" onClick={add}>
          {texts.add}
        </Button>
      }
    >
      <div className="flex flex-col gap-4 pb-6">
        <Async query={models} skeleton={<Skeleton height={144} />}>
          {(found) =>
            found.length === 0 ? (
              <EmptyState title={texts.none} needs="installation" command={texts.noneCommand}>
                {texts.noneBody}
              </EmptyState>
            ) : (
              <ModelTable models={found} />
            )
          }
        </Async>
        {names.length > 0 && <Deployments />}
        <BudgetsCard />
        {shown && <Connect names={names} model={shown} onChoose={setChosen} />}
      </div>
      {isAdding && <ModelForm names={names} onAdded={setChosen} onClose={() => setAdding(false)} />}
    </Page>
  );
}
