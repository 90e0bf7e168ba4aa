import { useRef, useState } from "react";
import { type Answer, api, type Schemas } from "@/api";
import { texts } from "@/texts/models";
import { Combobox, Field, FormDialog, Input, Labelled, MoneyInput, Select, useForm } from "@/ui";
import { useProviderHint } from "./use-provider-hint";

type Entry = Answer<"/api/model-catalog", "get">["items"][number];

interface ModelFormProps {
  /** Of the existing models. */
  names: readonly string[];
  onAdded: (name: string) => void;
  onClose: () => void;
}

const empty = {
  name: "",
  provider: "",
  upstream: "",
  input_price: null as number | null,
  output_price: null as number | null,
  budget_usd: null as number | null,
  period: "day" as Schemas["BudgetPeriod"],
  fallback: null as string | null,
};

/** Adds a model. The API fills in what is left empty from the catalog. */
export function ModelForm({ names, onAdded, onClose }: ModelFormProps) {
  const [entry, setEntry] = useState<Entry | null>(null);
  const form = useForm({
    initial: empty,
    // The API would update the existing model.
    check: ({ name }) => ({
      name: name.trim() === "" ? texts.nameMissing : names.includes(name.trim()) ? texts.nameTaken : undefined,
    }),
    submit: ({ name, provider, upstream, input_price, output_price, budget_usd, period, fallback }, key) => {
      // Sending the catalog's own prices back would drop its tiers and cache prices. Another provider
      // has no such entry, so it needs them.
      const isListed =
        entry?.provider === provider.trim() && entry.model === upstream.trim() &&
        entry.input_price === input_price && entry.output_price === output_price;
      const body = {
        name: name.trim(),
        provider: provider.trim() || undefined,
        upstream: upstream.trim() || undefined,
        ...(!isListed && { input_price: input_price ?? undefined, output_price: output_price ?? undefined }),
        ...(budget_usd !== null && { budget_usd, period }),
        fallback: fallback ?? undefined,
      };
      return api.post("/api/models", { body, key });
    },
    touches: ["models", "services", "names"],
    done: texts.added,
    onDone: ({ name }) => {
      onAdded(name);
      onClose();
    },
  });
  const providerHint = useProviderHint(form.values.provider);
  const fill = (next: Entry | null) => {
    setEntry(next);
    if (!next) return;
    const { provider, model, input_price, output_price } = next;
    const isNamed = form.values.name !== "" && form.values.name !== entry?.model;
    form.set({ provider, upstream: model, input_price, output_price, ...(!isNamed && { name: model }) });
  };
  return (
    <FormDialog open wide onOpenChange={onClose} form={form} title={texts.add} action={texts.add}>
      <Catalog entry={entry} onChoose={fill} />
      <Field form={form} name="name" label={texts.name} hint={texts.nameHint}>
        {(bind) => <Input {...bind} />}
      </Field>
      <div className="grid gap-4 sm:grid-cols-2">
        <Field form={form} name="provider" label={texts.provider} hint={providerHint}>
          {(bind) => <Input {...bind} />}
        </Field>
        <Field form={form} name="upstream" label={texts.upstream} hint={texts.upstreamHint} optional>
          {(bind) => <Input {...bind} />}
        </Field>
        <Field form={form} name="input_price" label={texts.inputPrice} hint={texts.priceHint}>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
        <Field form={form} name="output_price" label={texts.outputPrice} hint={texts.priceHint}>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
        <Field form={form} name="budget_usd" label={texts.budget} hint={texts.budgetHint} optional>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
        <Field form={form} name="period" label={texts.period}>
          {(bind) => <Select {...bind} options={texts.periods} />}
        </Field>
      </div>
      <Field form={form} name="fallback" label={texts.fallback} hint={texts.fallbackHint} optional>
        {(bind) => <Combobox {...bind} options={names.map((name) => ({ value: name, label: name }))} />}
      </Field>
    </FormDialog>
  );
}

const keyOf = ({ provider, model }: Entry) => `${provider} / ${model}`;

function Catalog({ entry, onChoose }: { entry: Entry | null; onChoose: (entry: Entry | null) => void }) {
  const seen = useRef(new Map<string, Entry>());
  const load = async (words: string) => {
    const { items } = await api.get("/api/model-catalog", { query: { search: words.trim(), limit: 50 } });
    for (const item of items) seen.current.set(keyOf(item), item);
    return items.map((item) => ({
      value: keyOf(item),
      label: keyOf(item),
      detail: texts.pricesOf(item.input_price, item.output_price),
    }));
  };
  return (
    <Labelled id="model-catalog" label={texts.catalog} hint={texts.catalogHint} error={null} optional>
      <Combobox
        id="model-catalog"
        load={load}
        value={entry && keyOf(entry)}
        onChange={(key) => onChoose(seen.current.get(key ?? "") ?? null)}
      />
    </Labelled>
  );
}
