import { useState } from "react";
import { api, apiQuery, useQuery } from "@/api";
import { formatMoney } from "@/lib/format";
import { texts } from "@/texts/costs";
import { Button } from "./button";
import { Callout } from "./callout";
import { KeyValues } from "./card";
import { FormDialog } from "./form-dialog";
import { Field } from "./field";
import { useForm } from "./form";
import { MoneyInput, Textarea } from "./input";
import { Money } from "./money";
import { Time } from "./time";

interface Charge {
  id: string;
  amount_usd: number;
  created_at: string;
  service?: string | null;
}

/** Explains a presumed charge, and lets an admin correct it. */
export function PresumedCharge({ entry }: { entry: Charge }) {
  const [isOpen, setOpen] = useState(false);
  const action = (
    <Button size="sm" needs="admin" onClick={() => setOpen(true)}>
      {texts.correctAction}
    </Button>
  );
  return (
    <>
      <Callout tone="person" title={texts.presumedTitle(formatMoney(entry.amount_usd))} action={action}>
        {texts.presumedBody}
      </Callout>
      {isOpen && <CorrectCharge entry={entry} onClose={() => setOpen(false)} />}
    </>
  );
}

/** Says what a charge really came to. */
export function CorrectCharge({ entry, onClose }: { entry: Charge; onClose: () => void }) {
  const earlier = useQuery({ ...apiQuery("/api/charges", { query: { corrects: entry.id, limit: Infinity } }), gcTime: 0 }).data?.items;
  const charged = earlier?.reduce((sum, it) => sum + it.amount_usd, entry.amount_usd);
  const form = useForm({
    initial: { amount_usd: null as number | null, reason: "" },
    check: ({ amount_usd, reason }) => ({
      amount_usd: amount_usd === null ? texts.amountMissing : undefined,
      reason: reason.trim() === "" ? texts.reasonMissing : undefined,
    }),
    submit: ({ amount_usd, reason }, key) =>
      api.post("/api/charges/{charge_id}/correct", {
        path: { charge_id: entry.id },
        body: { amount_usd: amount_usd ?? 0, reason: reason.trim() },
        key,
      }),
    touches: ["charges", "analytics", "services", "overview", "budgets", "tasks", "model-calls", "tool-calls"],
    done: texts.corrected,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.correctTitle}
      description={texts.correctHint}
      action={texts.correctAction}
    >
      <KeyValues
        items={[
          !!entry.service && [texts.service, entry.service],
          [texts.time, <Time key="time" at={entry.created_at} />],
          [texts.charged, <Money key="money" usd={charged ?? null} />],
          !!earlier?.length && [texts.beforeCorrections, <Money key="first" usd={entry.amount_usd} />],
        ]}
      />
      <Field form={form} name="amount_usd" label={texts.cameTo}>
        {(bind) => <MoneyInput {...bind} autoFocus />}
      </Field>
      <Field form={form} name="reason" label={texts.reason} hint={texts.reasonHint}>
        {(bind) => <Textarea {...bind} rows={2} maxLength={1000} />}
      </Field>
    </FormDialog>
  );
}
