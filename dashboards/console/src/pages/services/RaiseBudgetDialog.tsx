import { api } from "@/api";
import { texts } from "@/texts/services";
import { Field, formatMoney, FormDialog, MoneyBar, MoneyInput, useForm } from "@/ui";
import type { ServiceStatus } from "./types";

interface RaiseBudgetDialogProps {
  service: ServiceStatus;
  onClose: () => void;
}

/** A new limit, not an amount on top: two people who raise it at once do not raise it twice. */
export function RaiseBudgetDialog({ service, onClose }: RaiseBudgetDialogProps) {
  const now = service.budget_usd ?? 0;
  const form = useForm({
    initial: { budget_usd: null as number | null },
    check: ({ budget_usd }) => ({
      budget_usd: (budget_usd ?? 0) > now ? undefined : texts.notLower(formatMoney(now)),
    }),
    submit: ({ budget_usd }, key) =>
      api.post("/api/services/{id}/increase-budget", {
        path: { id: service.id },
        body: { budget_usd },
        key,
      }),
    touches: ["services", "overview", "inbox", "analytics"],
    done: texts.raised,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.raiseTitle(service.name)}
      action={texts.raise}
    >
      <Field form={form} name="budget_usd" label={texts.newLimit} hint={texts.nowLimit(formatMoney(now))}>
        {(bind) => <MoneyInput {...bind} autoFocus placeholder={String(now)} />}
      </Field>
      <MoneyBar
        label={texts.preview}
        spent={service.spent_usd}
        held={service.held_usd}
        limit={Math.max(form.values.budget_usd ?? 0, now)}
      />
    </FormDialog>
  );
}
