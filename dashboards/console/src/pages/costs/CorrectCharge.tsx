import { api } from "@/api";
import { texts } from "@/texts/costs";
import { Field, FormDialog, KeyValues, Money, MoneyInput, Textarea, Time, useForm } from "@/ui";
import type { LedgerEntry } from "./types";

/** Says what a charge really came to. */
export function CorrectCharge({ entry, onClose }: { entry: LedgerEntry; onClose: () => void }) {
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
    touches: ["charges", "analytics", "services", "overview"],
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
          [texts.service, entry.service || "–"],
          [texts.time, <Time key="time" at={entry.created_at} />],
          [texts.charged, <Money key="money" usd={entry.amount_usd} />],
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
