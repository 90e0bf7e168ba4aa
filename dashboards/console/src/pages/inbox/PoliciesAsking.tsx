import { apiQuery, type Schemas, useQuery } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/policies";
import { Callout, ErrorState, Time } from "@/ui";
import { TotalBar } from "@/ui/total-bar";
import { policiesOf } from "@/ui/waiting";

type Asking = Schemas["ApprovalPolicy"];

/** Other calls change a total while the request waits. */
const POLL_MS = 10_000;

/** The policies that ask about a call, each with its reason and its total as it is now. */
export function PoliciesAsking({ approval }: { approval: Schemas["Approval"] }) {
  const now = useQuery({
    ...apiQuery("/api/approvals/{id}/policies", { path: { id: approval.id } }),
    refetchInterval: POLL_MS,
    // Approving one request changes the totals of the next, so none is shown from the cache.
    gcTime: 0,
  });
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

function Total({ value, used, amount, max, resets_at }: Partial<Asking>) {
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
