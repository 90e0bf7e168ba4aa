import { Trash2 } from "lucide-react";
import { api, type Schemas } from "@/api";
import { EntityLink, PageLink } from "@/app";
import { texts } from "@/texts/models";
import { Badge, Card, type Column, IconButton, Money, MoneyBar, Table, useAction, useConfirm } from "@/ui";

type Model = Schemas["Model"];

/** A model's name opens its service, where its budget and prices are managed. */
export function ModelTable({ models }: { models: readonly Model[] }) {
  return (
    <Card flush>
      <Table caption={texts.title} columns={columns} rows={models} rowKey={(model) => model.id} />
    </Card>
  );
}

const columns: Column<Model>[] = [
  {
    id: "name",
    header: texts.model,
    width: "auto",
    phone: "title",
    cell: ({ id, name, provider, status }) => (
      <span className="flex min-w-0 flex-wrap items-center gap-x-2">
        <EntityLink kind="service" id={id} className="font-medium">
          {name}
        </EntityLink>
        {provider === "mock" && <Badge tone="amber">{texts.mock}</Badge>}
        {status !== "ACTIVE" && <Badge tone={status === "SUSPENDED" ? "red" : "neutral"}>{texts.statuses[status]}</Badge>}
      </span>
    ),
  },
  {
    id: "provider",
    header: texts.provider,
    width: "auto",
    cell: ({ provider, upstream }) => <span className="text-muted">{`${provider} / ${upstream}`}</span>,
  },
  {
    id: "prices",
    header: texts.prices,
    width: "auto",
    cell: ({ input_price, output_price }) => (
      <span className="tabular whitespace-nowrap">{texts.pricesOf(input_price, output_price)}</span>
    ),
  },
  { id: "fallback", header: texts.fallback, width: "auto", cell: ({ fallback }) => fallback },
  {
    id: "budget",
    header: texts.budget,
    width: "auto",
    align: "right",
    phone: "detail",
    cell: ({ name, status, spent_usd, held_usd, budget_usd }) => (
      <div className="flex items-center justify-end gap-3">
        <Money usd={spent_usd} of={budget_usd} />
        <div className="w-24 max-xl:hidden">
          <MoneyBar bare label={name} spent={spent_usd} held={held_usd} limit={budget_usd} isOut={status === "SUSPENDED"} />
        </div>
      </div>
    ),
  },
  { id: "actions", header: "", width: "auto", align: "right", phone: "detail", cell: (model) => <Actions model={model} /> },
];

function Actions({ model: { id, name } }: { model: Model }) {
  const confirm = useConfirm();
  const remove = useAction({
    run: (_, key) => api.delete("/api/models/{id}", { path: { id }, key }),
    touches: ["models", "services"],
    done: texts.removed,
  });
  const ask = async () => {
    if (await confirm({ title: texts.removeTitle(name), body: texts.removeBody, action: texts.remove })) {
      remove.start();
    }
  };
  return (
    <span className="flex items-center justify-end gap-2 whitespace-nowrap">
      <PageLink to="/calls" search={{ service_id: id }}>
        {texts.showCalls}
      </PageLink>
      <IconButton size="sm" icon={Trash2} label={texts.remove} needs="admin" isBusy={remove.isBusy} onClick={() => void ask()} />
    </span>
  );
}
