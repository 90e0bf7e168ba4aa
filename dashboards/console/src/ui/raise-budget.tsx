import type { Resource } from "@/api/queries";
import { formatMoney } from "@/lib/format";
import { texts } from "@/texts/services";
import { FormDialog } from "./form-dialog";
import { Field } from "./field";
import { useForm } from "./form";
import { MoneyInput } from "./input";
import { MoneyBar } from "./money";

interface RaiseBudgetDialogProps {
  name: string;
  budget: { budget_usd: number | null; spent_usd: number; held_usd: number };
  raise: (budget_usd: number | null, key: string) => Promise<unknown>;
  touches: readonly Resource[];
  onClose: () => void;
}

/** A new limit, not an amount on top: two users who raise it at once do not raise it twice. */
export function RaiseBudgetDialog(props: RaiseBudgetDialogProps) {
  const { name, budget, raise, touches, onClose } = props;
  const now = budget.budget_usd ?? 0;
  const form = useForm({
    initial: { budget_usd: null as number | null },
    check: ({ budget_usd }) => ({
      budget_usd: (budget_usd ?? 0) > now ? undefined : texts.notLower(formatMoney(now)),
    }),
    submit: ({ budget_usd }, key) => raise(budget_usd, key),
    touches: [...touches, "overview", "inbox"],
    done: texts.raised,
    onDone: onClose,
  });
  const hint = texts.nowLimit(formatMoney(now));
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.raiseTitle(name)}
      action={texts.raise}
    >
      <Field form={form} name="budget_usd" label={texts.newLimit} hint={hint}>
        {(bind) => <MoneyInput {...bind} autoFocus placeholder={String(now)} />}
      </Field>
      <MoneyBar
        label={texts.preview}
        spent={budget.spent_usd}
        held={budget.held_usd}
        limit={Math.max(form.values.budget_usd || 0, now)}
      />
    </FormDialog>
  );
}
