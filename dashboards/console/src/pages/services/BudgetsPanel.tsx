import { Pencil, Trash2 } from "lucide-react";
import { useState } from "react";
import { api, type Schemas, useMe } from "@/api";
import { choice, FilterBar, useFilters, value } from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/services";
import {
  Badge,
  Button,
  type Column,
  DataTable,
  EmptyState,
  formatMoney,
  IconButton,
  Money,
  MoneyBar,
  useAction,
  useConfirm,
} from "@/ui";
import { BudgetForm, isInstallationScope, scopes } from "./BudgetForm";
import { DefaultLimits } from "./DefaultLimits";
import { MemberBudget } from "./MemberBudget";
import { NextWindow } from "./NextWindow";
import { useBudgetName, Whose } from "./Whose";

type Budget = Schemas["Budget"];

/** The limits beside those of services: of agents, tasks, runs and people. */
export function BudgetsPanel({ add }: { add: () => void }) {
  const me = useMe();
  const filters = useFilters({ scope: choice(texts.scope, scopes), customer: value(texts.scopes.customer) });
  const budgets = useList("/api/budgets", { query: filters.values });
  const isOver = ({ spent_usd, held_usd, budget_usd }: Budget) => spent_usd + held_usd >= budget_usd;
  return (
    <div className="flex min-h-80 grow flex-col gap-3">
      <div className="flex flex-wrap items-center justify-between gap-3">
        <FilterBar filters={filters} />
        <div className="flex flex-wrap gap-x-6 gap-y-2">
          <MemberBudget />
          <DefaultLimits />
        </div>
      </div>
      {!filters.isOn && <p className="text-xs text-muted">{texts.defaults.unlisted}</p>}
      <DataTable
        list={budgets}
        columns={columns}
        label={texts.budgets}
        rowTone={(budget) => (isOver(budget) ? "failed" : undefined)}
        empty={
          <EmptyState
            title={texts.noBudgets}
            needs="admin"
            command={texts.noBudgetsCommand(me?.email ?? "EMAIL")}
            action={
              <Button needs="admin" onClick={add}>
                {texts.addBudget}
              </Button>
            }
          >
            {texts.noBudgetsBody}
          </EmptyState>
        }
      />
    </div>
  );
}

const columns: Column<Budget>[] = [
  {
    id: "scope",
    header: texts.scope,
    width: "104px",
    phone: "detail",
    cell: ({ scope }) => <span className="text-muted">{texts.scopes[scope]}</span>,
  },
  {
    id: "whose",
    header: texts.whose,
    width: "minmax(160px, 1.5fr)",
    phone: "title",
    cell: (budget) => <Whose budget={budget} />,
  },
  {
    id: "spent",
    header: texts.gone,
    width: "116px",
    align: "right",
    phone: "detail",
    sort: ({ spent_usd, held_usd }) => spent_usd + held_usd,
    cell: ({ spent_usd, held_usd }) => <Money usd={spent_usd + held_usd} />,
  },
  {
    id: "used",
    header: texts.used,
    width: "minmax(140px, 1fr)",
    from: 700,
    cell: (budget) => (
      <div className="flex w-full items-center gap-2">
        <MoneyBar bare label={texts.used} spent={budget.spent_usd} held={budget.held_usd} limit={budget.budget_usd} />
        <span className="tabular min-w-10 shrink-0 text-right text-muted">
          {texts.share(budget.spent_usd + budget.held_usd, budget.budget_usd)}
        </span>
      </div>
    ),
  },
  {
    id: "limit",
    header: texts.limit,
    width: "116px",
    align: "right",
    phone: "detail",
    sort: ({ budget_usd }) => budget_usd,
    cell: ({ budget_usd }) => <Money usd={budget_usd} />,
  },
  {
    id: "again",
    header: texts.resets,
    width: "minmax(112px, 0.8fr)",
    from: 860,
    cell: ({ window_end }) => (
      <span className="truncate text-muted">
        <NextWindow end={window_end} />
      </span>
    ),
  },
  {
    id: "soft",
    header: "",
    width: "84px",
    from: 980,
    cell: ({ hard_limit }) => !hard_limit && <Badge>{texts.soft}</Badge>,
  },
  {
    id: "change",
    header: "",
    width: "64px",
    align: "right",
    from: 0,
    cell: (budget) => <Change budget={budget} />,
  },
];

function Change({ budget }: { budget: Budget }) {
  const [isEditing, setEditing] = useState(false);
  const name = useBudgetName(budget);
  const needs = isInstallationScope(budget.scope) ? "installation" : "admin";
  const confirm = useConfirm();
  const remove = useAction({
    run: (_, key) => api.delete("/api/budgets/{id}", { path: { id: budget.id }, key }),
    touches: ["budgets"],
    done: texts.budgetDeleted,
  });
  const ask = async () => {
    const isSure = await confirm({
      title: texts.deleteBudgetTitle(budget.scope === "total" ? name.toLowerCase() : name),
      body: texts.deleteBudgetBody(formatMoney(budget.spent_usd)) + (budget.scope === "customer" ? ` ${texts.defaults.afterDelete}` : ""),
      action: texts.deleteBudget,
    });
    if (isSure) remove.start();
  };
  return (
    <>
      <IconButton
        size="sm"
        icon={Pencil}
        label={texts.editBudget}
        needs={needs}
        onClick={() => setEditing(true)}
      />
      <IconButton
        size="sm"
        icon={Trash2}
        label={texts.deleteBudget}
        needs={needs}
        isBusy={remove.isBusy}
        onClick={() => void ask()}
      />
      {isEditing && <BudgetForm budget={budget} onClose={() => setEditing(false)} />}
    </>
  );
}
