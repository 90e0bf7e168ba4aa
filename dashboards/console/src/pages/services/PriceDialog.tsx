import { useState } from "react";
import { api, changesOf, type Schemas } from "@/api";
import { texts } from "@/texts/services";
import {
  Checkbox,
  Combobox,
  Field,
  FormDialog,
  MoneyInput,
  NumberInput,
  Select,
  useForm,
} from "@/ui";
import { hasThreshold, priceOf, unitPrice, usualPer } from "./prices";

const units = [
  "input_token",
  "output_token",
  "cached_input_token",
  "cache_write_token",
  "reasoning_token",
  "call",
  "second",
];
const pers = [
  { value: "1000000", label: texts.perMillion },
  { value: "1000", label: texts.perThousand },
  { value: "1", label: texts.perOne },
];

interface PriceDialogProps {
  service: { id: string; name: string };
  /** The price that it begins with. */
  price?: Schemas["ServicePrice"];
  /** It was wrong, and never should have been; else it ends now, and a new one begins. */
  isCorrection?: boolean;
  onClose: () => void;
}

/** Sets what a unit costs, or corrects it. People say it by the million. */
export function PriceDialog({ service, price, isCorrection = false, onClose }: PriceDialogProps) {
  const [hadAbove] = useState(() => price !== undefined && hasThreshold(price));
  const [hasAbove, setAbove] = useState(hadAbove);
  // As it was when the form opened: what others change meanwhile is not changed back.
  const [initial] = useState(() => valuesOf(price));
  const form = useForm({
    initial,
    check: (values) => ({
      unit: values.unit ? undefined : texts.unitMissing,
      usd_per_unit: wrong(values.usd_per_unit, values.per),
      above_units: hasAbove && values.above_units === null ? texts.aboveMissing : undefined,
      usd_per_unit_above: hasAbove ? wrong(values.usd_per_unit_above, values.per) : undefined,
    }),
    submit: async (values, key) => {
      const prices = pricesOf(values, hasAbove);
      if (price && isCorrection) {
        // The same price on both sides of it takes a threshold away.
        const none = price.above_units !== null && { usd_per_unit_above: prices.usd_per_unit };
        const wanted = hasAbove ? prices : { ...prices, ...none };
        const body = changesOf<Prices>(pricesOf(initial, hadAbove), wanted);
        if (Object.keys(body).length === 0) return price;
        const path = { id: service.id, price_id: price.id };
        return api.put("/api/services/{id}/prices/{price_id}", { path, body, key });
      }
      const body = { unit: values.unit ?? "", ...prices };
      return api.post("/api/services/{id}/prices", { path: { id: service.id }, body, key });
    },
    touches: ["services"],
    done: texts.priceSet,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={isCorrection ? texts.correctPriceTitle(price?.unit ?? "") : texts.setPriceTitle(service.name)}
      description={isCorrection ? texts.correctHint : texts.priceHint}
      action={isCorrection ? texts.correctPrice : texts.setPrice}
    >
      {!isCorrection && (
        <Field form={form} name="unit" label={texts.unit} hint={texts.unitHint}>
          {(bind) => (
            <Combobox {...bind} free options={units.map((value) => ({ value, label: value }))} />
          )}
        </Field>
      )}
      <div className="grid grid-cols-[1fr_140px] gap-3">
        <Field form={form} name="usd_per_unit" label={texts.price}>
          {(bind) => <MoneyInput {...bind} finest={0} autoFocus={!!price} />}
        </Field>
        <Field form={form} name="per" label={texts.per}>
          {(bind) => <Select {...bind} options={pers} />}
        </Field>
      </div>
      <Checkbox label={texts.above} value={hasAbove} onChange={setAbove} />
      {hasAbove && (
        <div className="grid grid-cols-2 gap-3">
          <Field form={form} name="above_units" label={texts.aboveUnits} hint={texts.aboveHint}>
            {(bind) => <NumberInput {...bind} />}
          </Field>
          <Field form={form} name="usd_per_unit_above" label={texts.abovePrice}>
            {(bind) => <MoneyInput {...bind} finest={0} />}
          </Field>
        </div>
      )}
    </FormDialog>
  );
}

interface Prices {
  usd_per_unit: number;
  above_units?: number | null;
  usd_per_unit_above?: number;
}

function valuesOf(price: Schemas["ServicePrice"] | undefined) {
  const per = price ? usualPer(price.usd_per_unit) : 1_000_000;
  const said = (usd: number | null | undefined) => (typeof usd === "number" ? priceOf(usd, per) : null);
  return {
    unit: price?.unit ?? null,
    usd_per_unit: said(price?.usd_per_unit),
    per: String(per),
    above_units: price?.above_units ?? null,
    usd_per_unit_above: said(price?.usd_per_unit_above),
  };
}

/** Of one unit, as the API takes them. */
function pricesOf(values: ReturnType<typeof valuesOf>, hasAbove: boolean): Prices {
  const each = (usd: number | null) => unitPrice(usd ?? 0, Number(values.per)) ?? 0;
  return {
    usd_per_unit: each(values.usd_per_unit),
    ...(hasAbove && {
      above_units: values.above_units,
      usd_per_unit_above: each(values.usd_per_unit_above),
    }),
  };
}

function wrong(usd: number | null, per: string): string | undefined {
  if (usd === null) return texts.priceMissing;
  return unitPrice(usd, Number(per)) === null ? texts.priceTooSmall : undefined;
}
