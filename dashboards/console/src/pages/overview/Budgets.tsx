import type { Schemas } from "@/api";
import { EntityLink } from "@/app";
import { texts } from "@/texts/overview";
import { Badge, ForecastTime, MoneyBar, Time } from "@/ui";
import { BudgetsCard, useOverallBudgets } from "@/ui/budgets-card";
import type { Limit } from "./types";

const MOST_BARS = 4;

interface BudgetsProps {
  limits: readonly Limit[];
  forecast: readonly Schemas["Forecast"][];
}

/** The overall budgets, and the services that are closest to theirs. */
export function Budgets({ limits, forecast }: BudgetsProps) {
  const overall = useOverallBudgets() ?? [];
  return (
    <BudgetsCard>
      <ul className="flex flex-col gap-4 empty:hidden">
        {limits.slice(0, MOST_BARS - overall.length).map((limit) => {
          const ends = forecast.find((it) => it.service_id === limit.service_id)?.exhausted_at;
          return (
            <li key={limit.service_id} className="flex flex-col gap-2">
              <div className="flex min-w-0 items-center gap-2 text-sm">
                <EntityLink kind="service" id={limit.service_id} className="font-medium">
                  {limit.service}
                </EntityLink>
                <Standing limit={limit} ends={ends} />
              </div>
              <MoneyBar
                spent={limit.spent_usd}
                held={limit.held_usd}
                limit={limit.budget_usd}
                label={limit.service}
                isOut={limit.status === "SUSPENDED"}
              />
            </li>
          );
        })}
      </ul>
    </BudgetsCard>
  );
}

/** What keeps it from being billed, or soon will. `ends`: when its budget may run out. */
function Standing({ limit, ends }: { limit: Limit; ends: string | null | undefined }) {
  if (limit.status === "SUSPENDED") return <Badge tone="red">{texts.suspendedMark}</Badge>;
  if (limit.deferred_until) {
    return (
      <>
        <Badge tone="violet">{texts.putOffMark}</Badge>
        <span className="ml-auto shrink-0 text-xs text-muted">
          {texts.backAt} <Time at={limit.deferred_until} />
        </span>
      </>
    );
  }
  if (!ends) return null;
  return (
    <span className="ml-auto shrink-0 text-xs text-person">
      {texts.runsOut} <ForecastTime at={ends} />
    </span>
  );
}
