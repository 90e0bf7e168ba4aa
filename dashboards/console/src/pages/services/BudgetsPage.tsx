import { Plus } from "lucide-react";
import { useState } from "react";
import { Page, useCommands } from "@/app";
import { texts } from "@/texts/services";
import { Button } from "@/ui";
import { BudgetForm } from "./BudgetForm";
import { BudgetsPanel } from "./BudgetsPanel";

export default function BudgetsPage() {
  const [isAdding, setAdding] = useState(false);
  const add = () => setAdding(true);
  useCommands([{ title: texts.addBudget, keys: "c", needs: "admin", run: add }]);
  return (
    <Page
      title={texts.budgets}
      actions={
        <Button kind="primary" icon={Plus} needs="admin" keys="c" onClick={add}>
          {texts.addBudget}
        </Button>
      }
    >
      <BudgetsPanel add={add} />
      {isAdding && <BudgetForm onClose={() => setAdding(false)} />}
    </Page>
  );
}
