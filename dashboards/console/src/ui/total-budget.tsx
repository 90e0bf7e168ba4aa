import { apiQuery, useCan, useQuery } from "@/api";
import { PageLink } from "@/routing/links";
import { texts } from "@/texts/ui";
import { MoneyBar } from "./money";
import { Time } from "./time";

/** The limit on combined spending. `isOptional`: draws nothing if there is none. */
export function TotalBudget({ isOptional = false }: { isOptional?: boolean }) {
  const budgets = useQuery(apiQuery("/api/budgets", { query: { scope: "total" } })).data?.items;
  const [budget] = budgets ?? [];
  // With several projects, the total budget is hidden from members.
  const readsAll = useCan()("billing");
  if (!budget && (isOptional || !readsAll)) return null;
  return (
    <div role="group" aria-label={texts.totalBudget} className="flex flex-col gap-2 text-sm">
      <div className="flex flex-wrap items-baseline gap-x-3">
        <span className="font-medium">{texts.totalBudget}</span>
        {budgets && !budget && <span className="text-muted">{texts.noTotalBudget}</span>}
        {budget?.window_end && Date.parse(budget.window_end) > Date.now() && (
          <span className="text-xs text-muted">
            {texts.resets} <Time at={budget.window_end} />
          </span>
        )}
        <span className="ml-auto">
          <PageLink to="/services" search={{ tab: "budgets" }}>
            {texts.manageBudgets}
          </PageLink>
        </span>
      </div>
      {budget && (
        <MoneyBar label={texts.totalBudget} spent={budget.spent_usd} held={budget.held_usd} limit={budget.budget_usd} />
      )}
    </div>
  );
}
