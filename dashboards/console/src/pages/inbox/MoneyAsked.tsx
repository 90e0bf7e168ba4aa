import { apiQuery, type Schemas, useIsBudgetHidden, useQuery } from "@/api";
import { EntityLink, Section } from "@/app";
import { texts } from "@/texts/inbox";
import { MoneyBar, Time } from "@/ui";
import { Budget, current } from "@/ui/budgets-card";
import { raisedLimit, refusalOf } from "./budget";
import { useServices } from "./TaskContent";

/** Why a limit refuses money, and what "Raise budget" would do to it. */
export function MoneyAsked({ approval }: { approval: Schemas["Approval"] }) {
  const refusal = refusalOf(approval);
  const needed = refusal.needed_usd ?? 0;
  const service = useServices()?.find((it) => it.id === refusal.service_id);
  const isHidden = useIsBudgetHidden();
  const raised = service ? raisedLimit(service, needed) : null;
  const isOther = refusal.scope !== undefined && Object.hasOwn(texts.budgetsReached, refusal.scope);
  return (
    <Section title={texts.budgetTitle}>
      <p className="text-base">
        {texts.needs(needed, service?.name ?? texts.aService)} {sentence(refusal.reason)}
      </p>
      {isOther && <Reached scope={refusal.scope as Schemas["BudgetScope"]} id={refusal.scope_id} />}
      {service && (!isOther || raised !== null) && (
        <div className="flex flex-col gap-2 rounded border p-3 text-sm">
          <div className="flex justify-between gap-3">
            <EntityLink kind="service" id={service.id} className="font-medium hover:underline">
              {service.name}
            </EntityLink>
            {service.window_end && (
              <span className="text-xs text-muted">
                {texts.window} <Time at={service.window_end} />
              </span>
            )}
          </div>
          <MoneyBar
            spent={service.spent_usd}
            held={service.held_usd}
            limit={service.budget_usd}
            isLimitHidden={isHidden(service)}
            label={service.name}
            isOut={raised !== null || service.status === "SUSPENDED"}
          />
        </div>
      )}
      <p className="text-sm text-muted">
        {service && raised !== null && !isOther
          ? texts.raises(service.name, service.budget_usd ?? 0, raised)
          : texts.raisesOthers}{" "}
        {texts.rejectCancels}
      </p>
    </Section>
  );
}

/** The budget that refused, if the user may read it. */
function Reached({ scope, id }: { scope: Schemas["BudgetScope"]; id: string | undefined }) {
  const budget = useQuery(apiQuery("/api/budgets", { query: { scope, scope_id: id } })).data?.items[0];
  if (!budget) return null;
  return (
    <div className="rounded border p-3">
      <Budget {...current(texts.budgetsReached[scope], budget)} />
    </div>
  );
}

function sentence(text: string | undefined): string {
  return text ? `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.` : "";
}
