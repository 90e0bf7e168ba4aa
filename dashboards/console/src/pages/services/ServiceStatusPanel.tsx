import { useEffect, useRef, useState } from "react";
import { useList } from "@/live";
import { texts } from "@/texts/services";
import { Button, EmptyState, ErrorState, Skeleton } from "@/ui";
import { byNeed, inOrder } from "./order";
import { usePauses } from "./queries";
import { ServiceCard } from "./ServiceCard";
import { Substitutes } from "./Substitutes";
import type { ServiceStatus } from "./types";

const grid = "grid grid-cols-[repeat(auto-fill,minmax(min(320px,100%),1fr))] gap-4";

/** Each service with what is spent, held and left of its budget. */
export function ServiceStatusPanel({ add }: { add: () => void }) {
  const services = useList("/api/services/status");
  const pauses = usePauses();
  const all = useSteadyOrder(services.rows);
  // A removed model stays as a disabled service, which keeps its ledger.
  const [showsAll, setShowsAll] = useState(false);
  const enabled = all.filter(({ status }) => status !== "DISABLED");
  const rows = showsAll ? all : enabled;
  const { news, showNews } = services;
  // They stand at the end, so nothing moves.
  useEffect(() => {
    if (news > 0) showNews();
  }, [news, showNews]);
  if (services.error) return <ErrorState error={services.error} retry={services.retry} />;
  if (services.isLoading) {
    return (
      <div role="status" aria-label={texts.title} className={grid}>
        {Array.from({ length: 6 }, (_, at) => (
          <Skeleton key={at} height={144} />
        ))}
      </div>
    );
  }
  if (all.length === 0) {
    return (
      <EmptyState
        title={texts.none}
        needs="admin"
        command={texts.noneCommand}
        action={
          <Button needs="admin" onClick={add}>
            {texts.add}
          </Button>
        }
      >
        {texts.noneBody}
      </EmptyState>
    );
  }
  return (
    <div className="flex flex-col gap-4 pb-4">
      <ul className={grid}>
        {rows.map((service) => (
          <li key={service.id} className="flex min-w-0">
            <ServiceCard service={service} pause={pauses.get(service.id)} />
          </li>
        ))}
      </ul>
      {services.hasMore && (
        <Button className="self-center" isBusy={services.isLoadingMore} onClick={services.loadMore}>
          {texts.more}
        </Button>
      )}
      {enabled.length < all.length && (
        <Button kind="quiet" size="sm" className="self-start" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? texts.hideDisabled : texts.showDisabled(all.length - enabled.length)}
        </Button>
      )}
      <Substitutes services={rows} pauses={pauses} />
    </div>
  );
}

/** Those in need first, as they were when they came: cards do not change places while money moves. */
function useSteadyOrder(rows: ServiceStatus[]): ServiceStatus[] {
  const order = useRef<string[]>([]);
  const known = new Set(order.current);
  const fresh = rows.filter(({ id }) => !known.has(id)).sort(byNeed);
  order.current = [...order.current, ...fresh.map(({ id }) => id)];
  return inOrder(rows, order.current);
}
