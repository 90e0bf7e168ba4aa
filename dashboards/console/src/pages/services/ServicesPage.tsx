import { Plus } from "lucide-react";
import { useState } from "react";
import { Page, useCommands } from "@/app";
import { texts as rateLimits } from "@/texts/rate-limits";
import { texts } from "@/texts/services";
import { Button, Tabs } from "@/ui";
import { BudgetForm } from "./BudgetForm";
import { BudgetsPanel } from "./BudgetsPanel";
import { RateLimitsPanel } from "./RateLimitsPanel";
import { ServiceForm } from "./ServiceForm";
import { ServiceStatusPanel } from "./ServiceStatusPanel";

export default function ServicesPage() {
  const [adding, setAdding] = useState<"service" | "budget" | null>(null);
  const addService = () => setAdding("service");
  const addBudget = () => setAdding("budget");
  const close = () => setAdding(null);
  useCommands([
    { title: texts.add, keys: "c", needs: "admin", run: addService },
    { title: texts.addBudget, keys: "b", needs: "admin", run: addBudget },
  ]);
  return (
    <Page
      title={texts.title}
      actions={
        <>
          <Button needs="admin" keys="b" onClick={addBudget}>
            {texts.addBudget}
          </Button>
          <Button kind="primary" icon={Plus} needs="admin" keys="c" onClick={addService}>
            {texts.add}
          </Button>
        </>
      }
    >
      <Tabs
        label={texts.title}
        tabs={[
          {
            id: "services",
            label: texts.services,
            content: <ServiceStatusPanel add={addService} />,
          },
          { id: "budgets", label: texts.budgets, content: <BudgetsPanel add={addBudget} /> },
          { id: "rate-limits", label: rateLimits.title, content: <RateLimitsPanel /> },
        ]}
      />
      {adding === "service" && <ServiceForm onClose={close} />}
      {adding === "budget" && <BudgetForm onClose={close} />}
    </Page>
  );
}
