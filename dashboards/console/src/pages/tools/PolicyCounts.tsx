import { keepPreviousData } from "@tanstack/react-query";
import { RotateCcw } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, type Schemas, useMe, useQuery } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/policies";
import { Async, Button, cx, IconButton, Input, Skeleton, Time, useAction, useConfirm } from "@/ui";
import { TotalBar } from "@/ui/total-bar";

type Count = Schemas["PolicyCount"];

const POLL_MS = 10_000;
const FEW = 3;
const MANY = 50;

/** The highest counts of a policy's total in the current period. `per` is the total's expression. */
export function PolicyCounts({ name, per }: { name: string; per: string | undefined }) {
  const [limit, setLimit] = useState(FEW);
  const [wanted, setWanted] = useState("");
  const counts = useQuery({
    ...apiQuery("/api/policy-totals", { query: { policy: name, per: wanted || undefined, limit } }),
    refetchInterval: POLL_MS,
    placeholderData: keepPreviousData,
  });
  const all = counts.data?.items[0]?.counts ?? 0;
  const isSearching = wanted !== "" || (counts.isPlaceholderData && all <= 1);
  const maySearch = useMe()?.reads_prompts === true && per !== undefined && (all > FEW || isSearching);
  const { start, isBusy } = useAction({
    run: (count: Count | null, key) =>
      api.post("/api/policies/{name}/reset", { path: { name }, body: count ? { count_id: count.id } : { all: true }, key }),
    touches: ["policy-totals"],
    done: texts.resetDone,
  });
  const confirm = useConfirm();
  const reset = async (count: Count | null) => {
    const title = count ? texts.resetTitle(name, count.value && spelledOut(count.value)) : texts.resetAllTitle(name);
    if (await confirm({ title, body: texts.resetBody, action: count ? texts.reset : texts.resetAll })) start(count);
  };
  return (
    <div role="group" aria-label={texts.counts(name)} className="flex min-w-0 flex-col gap-3 text-sm">
      {maySearch && (
        <Input type="search" aria-label={texts.findCount(per)} placeholder={texts.findCount(per)} value={wanted} onChange={setWanted} />
      )}
      <Async query={counts} skeleton={<Skeleton height={60} />}>
        {({ items }) => (
          <>
            {items.length === 0 && <p className="text-muted">{wanted ? texts.noSuchCount : texts.noCounts}</p>}
            {items.map((count) => (
              <CountBar key={count.id} count={count} onReset={() => void reset(count)} />
            ))}
            {all > 1 && (
              <div className="flex flex-wrap items-center justify-end gap-2 empty:hidden">
                {all > items.length && <span className="mr-auto text-xs text-muted">{texts.highest(items.length, all)}</span>}
                {all > items.length && limit < MANY && (
                  <Button size="sm" onClick={() => setLimit(MANY)}>
                    {texts.showMore}
                  </Button>
                )}
                <Button size="sm" needs="admin" isBusy={isBusy} onClick={() => void reset(null)}>
                  {texts.resetAll}
                </Button>
              </div>
            )}
          </>
        )}
      </Async>
    </div>
  );
}

function CountBar({ count: { value, has_value, used, max, resets_at }, onReset }: { count: Count; onReset: () => void }) {
  const label = has_value ? spelledOut(value ?? texts.hiddenValue) : texts.wholeProject;
  return (
    <div className="flex flex-col gap-1">
      <div className="flex min-h-7 items-center gap-2">
        <span className={cx("min-w-0 grow wrap-anywhere", has_value && value === null ? "text-muted" : "font-medium")}>{label}</span>
        <span className="shrink-0 text-xs text-muted">
          {resets_at ? <>{texts.resets} <Time at={resets_at} /></> : texts.neverResets}
        </span>
        <IconButton size="sm" icon={RotateCcw} label={texts.reset} needs="admin" onClick={onReset} />
      </div>
      {used === null ? <p className="text-xs text-muted">{texts.hiddenAmount}</p> : <TotalBar label={label} used={used} max={max} />}
    </div>
  );
}
