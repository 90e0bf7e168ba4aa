import type { Schemas } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/policies";
import { Callout, ErrorState, Time } from "@/ui";
import { TotalBar } from "@/ui/total-bar";
import { policiesOf } from "@/ui/waiting";
import { usePolicies } from "./use-policies";

type Asking = Schemas["ApprovalPolicy"];

/** The policies that ask about a call, each with its reason and its total as it is now. */
export function PoliciesAsking({ approval }: { approval: Schemas["Approval"] }) {
  const now = usePolicies(approval.id);
  const policies: Partial<Asking>[] = now.data?.items ?? policiesOf({ approval });
  return (
    <section aria-label={texts.whyAsked} className="flex flex-col gap-2">
      {policies.map(({ name = "", reason, message, is_uncounted, ...count }) => (
        <Callout key={name} tone="person" title={texts.asks(name)}>
          <div className="flex flex-col gap-1">
            {message && <p>{message}</p>}
            <p>{reason}</p>
            {is_uncounted && <p>{texts.uncounted}</p>}
            <Total {...count} />
          </div>
        </Callout>
      ))}
      {now.isError && <ErrorState error={now.error} retry={() => void now.refetch()} />}
    </section>
  );
}

/** A count as it is now, and what the call would add. */
export function Total({ value, used, amount, max, resets_at }: Partial<Asking>) {
  if (used == null || amount == null) return null;
  const label = texts.totalNow(value == null ? null : spelledOut(value));
  return (
    <div className="my-1 flex flex-col gap-2 rounded bg-surface p-3">
      <p className="flex flex-wrap items-baseline justify-between gap-x-3">
        <span className="min-w-0 font-medium">{label}</span>
        {resets_at && (
          <span className="text-xs text-muted">
            {texts.resets} <Time at={resets_at} />
          </span>
        )}
      </p>
      <TotalBar label={label} used={used} max={max ?? null} amount={amount} />
    </div>
  );
}
