import { useQuery } from "@/api";
import { wholeList } from "@/live";
import { texts } from "@/texts/costs";
import { Card, MoneyBar } from "@/ui";

/** The project budgets that the user may read, in their current periods. */
export function ProjectBudgets() {
  const budgets = useQuery(wholeList("/api/budgets", { query: { scope: "project" } })).data;
  if (!budgets?.length) return null;
  return (
    <Card title={texts.projectBudgets}>
      <div className="grid gap-x-8 gap-y-4 sm:grid-cols-2 lg:grid-cols-3">
        {budgets.map(({ id, name, spent_usd, held_usd, budget_usd, window_end }) => {
          // The row keeps a past period's figures until the next charge.
          const isPast = !!window_end && Date.parse(window_end) <= Date.now();
          return (
            <div key={id} className="flex min-w-0 flex-col gap-2 text-sm">
              <span className="truncate font-medium">{name}</span>
              <MoneyBar label={name ?? id} spent={isPast ? 0 : spent_usd} held={isPast ? 0 : held_usd} limit={budget_usd} />
            </div>
          );
        })}
      </div>
    </Card>
  );
}
