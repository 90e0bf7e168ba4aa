import { Pencil, Plus, Trash2 } from "lucide-react";
import { useState } from "react";
import { api, type Schemas, useMe } from "@/api";
import { EntityLink, PageLink } from "@/app";
import { texts } from "@/texts/models";
import { Badge, Button, Card, type Column, IconButton, Money, MoneyBar, Table, useAction, useConfirm } from "@/ui";
import { DeploymentForm } from "./DeploymentForm";
import { EditModelForm } from "./EditModelForm";
import { Health, type Test, TestResult } from "./Health";

type Model = Schemas["Model"];

/** A model's name opens its service, where its budget and prices are managed. */
export function ModelTable({ models }: { models: readonly Model[] }) {
  const [edited, setEdited] = useState<Model | null>(null);
  const [deployed, setDeployed] = useState<Model | null>(null);
  const [test, setTest] = useState<Test | null>(null);
  const edit = (model: Model) => {
    setTest(null);
    setEdited(model);
  };
  const money = useMe()?.reads_shared_costs ? [spent, budget] : [{ ...spent, header: texts.spentByProject }];
  const actions: Column<Model> = {
    id: "actions",
    header: "",
    width: "auto",
    align: "right",
    phone: "detail",
    cell: (model) => <Actions model={model} onEdit={() => edit(model)} onDeploy={() => setDeployed(model)} onTested={setTest} />,
  };
  return (
    <>
      <Card flush>
        <Table caption={texts.title} columns={[...columns, ...money, actions]} rows={models} rowKey={(model) => model.id} />
      </Card>
      {test && (
        // It stays in view below a long table.
        <div className="sticky bottom-0">
          <TestResult test={test} onClose={() => setTest(null)} />
        </div>
      )}
      {deployed && <DeploymentForm model={deployed} onClose={() => setDeployed(null)} />}
      {edited && <EditModelForm model={edited} names={models.map(({ name }) => name)} onClose={() => setEdited(null)} />}
    </>
  );
}

const columns: Column<Model>[] = [
  {
    id: "name",
    header: texts.model,
    width: "auto",
    phone: "title",
    cell: ({ id, name, provider, status, is_pattern }) => (
      <span className="flex min-w-0 flex-wrap items-center gap-x-2">
        <EntityLink kind="service" id={id} className="font-medium">
          {name}
        </EntityLink>
        {is_pattern && <Badge>{texts.pattern}</Badge>}
        {provider === "mock" && <Badge tone="amber">{texts.mock}</Badge>}
        {status !== "ACTIVE" && <Badge tone={status === "SUSPENDED" ? "red" : "neutral"}>{texts.statuses[status]}</Badge>}
      </span>
    ),
  },
  { id: "health", header: texts.health, width: "auto", phone: "detail", cell: (model) => <Health model={model} /> },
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
    cell: ({ input_price, output_price, is_pattern }) => (
      <span className="tabular whitespace-nowrap">{is_pattern ? texts.varies : texts.pricesOf(input_price, output_price)}</span>
    ),
  },
  { id: "fallback", header: texts.fallback, width: "auto", cell: ({ fallback }) => fallback },
];

const spent: Column<Model> = {
  id: "spent",
  header: texts.spent,
  width: "auto",
  align: "right",
  cell: ({ spent_usd, period }) => (
    <span className="whitespace-nowrap">
      <Money usd={spent_usd} /> <span className="text-muted">{texts.spentIn[period]}</span>
    </span>
  ),
};

const budget: Column<Model> = {
  id: "budget",
  header: texts.budget,
  width: "auto",
  align: "right",
  cell: ({ name, status, spent_usd, held_usd, budget_usd }) =>
    budget_usd === null ? (
      <span className="whitespace-nowrap text-muted">{texts.noBudget}</span>
    ) : (
      <div className="flex items-center justify-end gap-3">
        <Money usd={budget_usd} />
        <div className="w-16 max-xl:hidden">
          <MoneyBar bare label={name} spent={spent_usd} held={held_usd} limit={budget_usd} isOut={status === "SUSPENDED"} />
        </div>
      </div>
    ),
};

interface ActionsProps {
  model: Model;
  onEdit: () => void;
  onDeploy: () => void;
  onTested: (test: Test) => void;
}

function Actions({ model: { id, name }, onEdit, onDeploy, onTested }: ActionsProps) {
  const test = useAction<void, Schemas["ModelTest"]>({
    run: (_, key) => api.post("/api/models/{id}/test", { path: { id }, key }),
    touches: ["models", "model-deployments", "model-calls"],
    onDone: (result) => onTested({ ...result, name }),
  });
  const confirm = useConfirm();
  const remove = useAction({
    run: (_, key) => api.delete("/api/models/{id}", { path: { id }, key }),
    touches: ["models", "model-deployments", "services"],
    done: texts.removed,
  });
  const ask = async () => {
    if (await confirm({ title: texts.removeTitle(name), body: texts.removeBody, action: texts.remove })) {
      remove.start();
    }
  };
  return (
    <span className="flex items-center justify-end gap-x-2 py-1 whitespace-nowrap max-sm:flex-wrap">
      <PageLink to="/calls" search={{ service_id: id }}>
        {texts.showCalls}
      </PageLink>
      <Button size="sm" needs="installation" title={texts.testHint} isBusy={test.isBusy} onClick={() => test.start()}>
        {texts.test}
      </Button>
      <IconButton size="sm" icon={Plus} label={texts.addDeployment} needs="installation" onClick={onDeploy} />
      <IconButton size="sm" icon={Pencil} label={texts.edit} needs="installation" onClick={onEdit} />
      <IconButton size="sm" icon={Trash2} label={texts.remove} needs="installation" isBusy={remove.isBusy} onClick={() => void ask()} />
    </span>
  );
}
