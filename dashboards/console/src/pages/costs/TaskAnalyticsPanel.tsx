import { refetch } from "@/api";
import type { Period } from "@/lib/periods";
import { useFresh } from "@/live";
import { texts } from "@/texts/costs";
import { Tabs } from "@/ui";
import { Breakdown } from "./Breakdown";
import { Forecasts } from "./Forecasts";
import { KindCosts } from "./KindCosts";
import { Ledger } from "./Ledger";
import { Outliers } from "./Outliers";
import { Report } from "./Report";
import { Spending } from "./Spending";
import type { ReportChoice } from "./use-report";

/** What work has cost: by task, by service, and each amount. */
export function TaskAnalyticsPanel({ period, report }: { period: Period; report: ReportChoice }) {
  // Whatever is spent changes the row of its service.
  useFresh("service_registry", () => void refetch(["analytics"]));
  // Members do not see the rows of shared services, but see their project's budget.
  useFresh("budgets", () => void refetch(["analytics"]));
  return (
    <Tabs
      label={texts.title}
      tabs={[
        {
          id: "tasks",
          label: texts.tasks,
          content: (
            <div className="flex flex-col gap-4 pb-4">
              <Spending period={period} />
              <Outliers />
              <KindCosts period={period} />
              <Breakdown key="tasks" period={period} groups={["workflow", "agent"]} />
            </div>
          ),
        },
        {
          id: "services",
          label: texts.services,
          content: (
            <div className="flex flex-col gap-4 pb-4">
              <Spending period={period} />
              <Forecasts />
              <Breakdown key="services" period={period} groups={["service", "day", "unit"]} />
            </div>
          ),
        },
        { id: "ledger", label: texts.ledger, content: <Ledger period={period} /> },
        { id: "report", label: texts.report, content: <Report choice={report} /> },
      ]}
    />
  );
}
