import { useState } from "react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/keys";
import { Button, Card, Field, FormDialog, Money, MoneyBar, MoneyInput, Textarea, Time, useForm } from "@/ui";

/** The member's own budget, and their request for more. */
export function Spending({ allowance }: { allowance: Schemas["Allowance"] }) {
  const { budget_usd, spent_usd, remaining_usd, period, window_end, requested_usd, request_status, request_note } = allowance;
  const [isAsking, setAsking] = useState(false);
  const ask = (
    <Button size="sm" blocked={request_status === "PENDING" && texts.pending} onClick={() => setAsking(true)}>
      {texts.ask}
    </Button>
  );
  return (
    <Card title={texts.spending} actions={budget_usd !== null && ask}>
      <div className="flex flex-col gap-2 text-sm">
        <p>
          <Money usd={spent_usd} of={budget_usd} className="text-xl" />{" "}
          <span className="text-muted">{texts.spentIn[period ?? "month"]}</span>
        </p>
        {budget_usd !== null && (
          <>
            <MoneyBar bare label={texts.spending} spent={spent_usd} held={0} limit={budget_usd} />
            <p className="flex justify-between gap-4">
              <span>{texts.remaining(remaining_usd)}</span>
              {window_end && (
                <span className="text-muted">
                  {texts.resets} <Time at={window_end} />
                </span>
              )}
            </p>
          </>
        )}
        <p className="text-muted">{budget_usd === null ? texts.noBudget : texts.shared}</p>
        {request_status && (
          <p className="wrap-anywhere">
            {request_status === "APPROVED" ? texts.granted(requested_usd) : texts.request(requested_usd, texts.outcomes[request_status])}{" "}
            {request_note && <q>{request_note}</q>}
          </p>
        )}
      </div>
      {isAsking && <RequestForm onClose={() => setAsking(false)} />}
    </Card>
  );
}

function RequestForm({ onClose }: { onClose: () => void }) {
  const form = useForm({
    initial: { amount_usd: null as number | null, reason: "" },
    check: ({ amount_usd }) => ({ amount_usd: amount_usd === null ? texts.amountMissing : undefined }),
    submit: ({ amount_usd, reason }, key) =>
      api.post("/api/keys/allowance/requests", { body: { amount_usd: amount_usd ?? 0, reason: reason.trim() || null }, key }),
    touches: ["keys", "inbox"],
    done: texts.sent,
    onDone: onClose,
  });
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={texts.ask} description={texts.askHint} action={texts.send}>
      <Field form={form} name="amount_usd" label={texts.amount}>
        {(bind) => <MoneyInput {...bind} autoFocus />}
      </Field>
      <Field form={form} name="reason" label={texts.reason} optional>
        {(bind) => <Textarea {...bind} />}
      </Field>
    </FormDialog>
  );
}
