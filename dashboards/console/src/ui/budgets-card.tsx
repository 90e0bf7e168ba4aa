import type { ReactNode } from "react";
import { apiQuery, type Schemas, useMe, useQuery } from "@/api";
import { wholeList } from "@/live";
import { PageLink } from "@/routing/links";
import { texts } from "@/texts/ui";
import { Card } from "./card";
import { Money, MoneyBar } from "./money";
import { Time } from "./time";

export interface OverallBudget {
  label: string;
  budget_usd: number;
  spent_usd: number;
  held_usd: number;
  period?: Schemas["BudgetPeriod"] | null | undefined;
  window_end?: string | null | undefined;
}

/** The budgets that cover all services: the total if the user may read it, the project's, and the user's own. */
export function useOverallBudgets(): OverallBudget[] | undefined {
  const me = useMe();
  const total = useQuery(apiQuery("/api/budgets", { query: { scope: "total" } })).data?.items;
  const projects = useQuery(wholeList("/api/budgets", { query: { scope: "project" } })).data;
  const own = useQuery(apiQuery("/api/keys/allowance")).data;
  if (!me || !total || !projects || !own) return undefined;
  return [
    ...total.map((it) => current(texts.totalBudget, it)),
    ...projects.filter((it) => it.scope_id === me.project_id).map((it) => current(texts.projectBudget, it)),
    ...(own.budget_usd === null ? [] : [{ ...own, label: texts.ownBudget, budget_usd: own.budget_usd, held_usd: 0 }]),
  ];
}

/** A budget's row keeps a past period's figures until the next charge. */
export function current(label: string, budget: Schemas["Budget"]): OverallBudget {
  const isPast = !!budget.window_end && Date.parse(budget.window_end) <= Date.now();
  return { ...budget, label, ...(isPast && { spent_usd: 0, held_usd: 0, window_end: null }) };
}

export function Budget({ label, budget_usd, spent_usd, held_usd, period, window_end }: OverallBudget) {
  return (
    <div role="group" aria-label={label} className="flex flex-col gap-2 text-sm">
      <div className="flex flex-wrap items-baseline gap-x-3">
        <span className="font-medium">{label}</span>
        <span>
          <Money usd={budget_usd} /> {period && texts.budgetPeriods[period]}
        </span>
        {window_end && (
          <span className="ml-auto text-xs text-muted">
            {texts.resets} <Time at={window_end} />
          </span>
        )}
      </div>
      <MoneyBar label={label} spent={spent_usd} held={held_usd} limit={budget_usd} />
    </div>
  );
}

interface BudgetsCardProps {
  /** The budgets of services. */
  children?: ReactNode;
}

export function BudgetsCard({ children }: BudgetsCardProps) {
  const budgets = useOverallBudgets();
  const isPartial = useMe()?.reads_shared_costs === false;
  const link = (
    <span className="text-sm">
      <PageLink to="/budgets">{texts.allBudgets}</PageLink>
    </span>
  );
  return (
    <Card title={texts.budgets} actions={link}>
      <div className="flex flex-col gap-4">
        {budgets?.map((budget) => <Budget key={budget.label} {...budget} />)}
        {children}
        {budgets?.length === 0 && <p className="text-sm text-muted">{texts.noOverallBudget}</p>}
        {isPartial && <p className="text-xs text-muted">{texts.sharedBudgets}</p>}
      </div>
    </Card>
  );
}
