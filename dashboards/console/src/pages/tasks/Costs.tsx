import { apiQuery, type Schemas, useQuery } from "@/api";
import { EntityLink, Section } from "@/app";
import { texts } from "@/texts/tasks";
import { Async, type Column, Cost, KeyValues, Money, MoneyBar, Table, Time } from "@/ui";
import { chargeWord } from "@/ui/charge-word";
import { PresumedCharge } from "@/ui/correct-charge";

type Charge = Schemas["Charge"];

const chargeColumns: readonly Column<Charge>[] = [
  { id: "kind", header: texts.kind, width: "", phone: "detail", cell: ({ kind }) => chargeWord(kind) },
  {
    id: "service",
    header: texts.service,
    width: "",
    phone: "title",
    cell: (charge) => (
      <>
        <EntityLink kind="service" id={charge.service_id} />
        {charge.delegated_from && (
          <span className="text-xs text-muted">
            {" "}
            {texts.instead} <EntityLink kind="service" id={charge.delegated_from} />
          </span>
        )}
      </>
    ),
  },
  {
    id: "amount",
    header: texts.amount,
    width: "",
    align: "right",
    phone: "detail",
    cell: (charge) => <Cost usd={charge.amount_usd} presumed={charge.presumed} />,
  },
  {
    id: "when",
    header: texts.when,
    width: "",
    align: "right",
    phone: "detail",
    cell: (charge) => <Time at={charge.created_at} />,
  },
];

/** What a task has cost, itself and with all below it. */
export function Costs({ taskId }: { taskId: string }) {
  const costs = useQuery(apiQuery("/api/tasks/{id}/costs", { path: { id: taskId } }));
  const history = useQuery(apiQuery("/api/tasks/{id}/events", { path: { id: taskId } }));
  const budget = useQuery(apiQuery("/api/budgets", { query: { scope: "task", scope_id: taskId } })).data?.items[0];
  return (
    <div className="flex flex-col gap-5">
      {budget && (
        <Section title={texts.budget}>
          <MoneyBar label={texts.budget} spent={budget.spent_usd} held={budget.held_usd} limit={budget.budget_usd} />
        </Section>
      )}
      <Async query={costs}>
        {(found) => (
          <KeyValues
            items={[
              [texts.total, <Cost key="" usd={found.total_usd} presumed={found.presumed_usd} />],
              [texts.own, <Money key="" usd={found.own_usd} />],
              [texts.children, <Money key="" usd={found.children_usd} />],
              found.wasted_usd > 0 && [texts.wasted, <Money key="" usd={found.wasted_usd} />],
            ]}
          />
        )}
      </Async>
      {history.data?.charges.map((charge) => charge.presumed && <PresumedCharge key={charge.id} entry={charge} />)}
      <Async query={history}>
        {({ charges }) =>
          charges.length === 0 ? (
            <p className="text-sm text-muted">{texts.noCharges}</p>
          ) : (
            <Section title={texts.charges}>
              <Table
                caption={texts.charges}
                columns={chargeColumns}
                rows={charges}
                rowKey={(charge) => charge.id}
              />
            </Section>
          )
        }
      </Async>
    </div>
  );
}
