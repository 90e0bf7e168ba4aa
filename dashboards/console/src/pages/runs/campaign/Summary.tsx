import { type ReactNode, useState } from "react";
import { api, apiQuery, type Schemas, useCan, useQuery } from "@/api";
import { PageLink, useCommands } from "@/app";
import { wholeList } from "@/live";
import { texts } from "@/texts/campaigns";
import { texts as services } from "@/texts/services";
import { Button, Callout, Count, Money, MoneyBar } from "@/ui";
import { type Campaign, isOpenRun } from "@/ui/campaign";
import { Size } from "@/ui/proposal-marks";
import { RaiseBudgetDialog } from "@/ui/raise-budget";
import { hasOnlyBranches, totalsOf, waitsFor } from "./campaign";

/** A campaign's advice, totals and budget. */
export function Summary({ campaign }: { campaign: Campaign }) {
  const { run_id, advice, assignments, cost_usd, budget_usd } = campaign;
  const query = { scope: "run", scope_id: run_id } as const;
  const budget = useQuery(apiQuery("/api/budgets", { query })).data?.items[0];
  const asks = assignments.some((it) => it.approval_id !== null && !it.has_waiting_diff);
  const pending = useQuery({
    ...wholeList("/api/approvals", { query: { status: "PENDING" } }),
    enabled: asks,
  }).data;
  const waits = budget && asks ? waitsFor(budget.id, pending ?? []) : 0;
  const isEmpty = !!budget && budget.hard_limit && budget.spent_usd >= budget.budget_usd;
  const isSpent = isOpenRun(campaign.status) && (waits > 0 || isEmpty);
  const totals = totalsOf(assignments);
  return (
    <>
      {advice && <Callout tone="person" title={advice} />}
      {budget && isSpent && <Spent budget={budget} waits={waits} />}
      <dl className="flex flex-wrap gap-x-8 gap-y-2">
        <Total label={texts.repositories}>
          <Count value={totals.repositories} />
        </Total>
        {totals.files > 0 && (
          <Total label={texts.changed}>
            <Size {...totals} />
          </Total>
        )}
        <Total label={hasOnlyBranches(assignments) ? texts.branches : texts.pulls}>
          <Count value={totals.pulls} />
          {totals.pulls > 0 && (
            <span className="font-normal text-muted">{texts.merged(totals.merged)}</span>
          )}
        </Total>
        <Total label={texts.cost}>
          <Money usd={cost_usd} of={budget_usd} />
        </Total>
        {budget && (
          <div className="flex max-w-72 grow basis-44 flex-col gap-1">
            <dt className="text-xs text-muted">{texts.budget}</dt>
            <dd>
              <MoneyBar
                label={texts.budget}
                spent={budget.spent_usd}
                held={budget.held_usd}
                limit={budget.budget_usd}
                isOut={isSpent}
              />
            </dd>
          </div>
        )}
      </dl>
    </>
  );
}

function Total({ label, children }: { label: string; children: ReactNode }) {
  return (
    <div className="flex flex-col gap-1">
      <dt className="text-xs text-muted">{label}</dt>
      <dd className="tabular flex items-baseline gap-2 text-base font-medium">{children}</dd>
    </div>
  );
}

function Spent({ budget, waits }: { budget: Schemas["Budget"]; waits: number }) {
  const [isRaising, setRaising] = useState(false);
  const open = () => setRaising(true);
  const can = useCan();
  const mayRaise = can("admin");
  useCommands([{ title: services.raise, keys: "b", needs: "admin", run: open }]);
  const action = (
    <Button size="sm" needs="admin" keys="b" onClick={open}>
      {services.raise}
    </Button>
  );
  const words = [
    waits > 0 && texts.budgetWaits(waits),
    texts.raiseOnce,
    !mayRaise && waits > 0 && texts.byRequest,
  ];
  return (
    <>
      <Callout tone="failed" title={texts.budgetSpent} action={action}>
        {words.filter(Boolean).join(" ")}{" "}
        {!mayRaise && can("supervisor") && waits > 0 && (
          <PageLink to="/inbox" search={{ part: "money" }} className="rounded underline">
            {texts.openRequests}
          </PageLink>
        )}
      </Callout>
      {isRaising && (
        <RaiseBudgetDialog
          name={texts.thisRun}
          budget={budget}
          raise={(budget_usd, key) =>
            api.put("/api/budgets/{id}", { path: { id: budget.id }, body: { budget_usd }, key })
          }
          touches={["budgets", "approvals", "campaigns"]}
          onClose={() => setRaising(false)}
        />
      )}
    </>
  );
}
