import { useState } from "react";
import { api, useQuery } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/campaigns";
import { texts as ui } from "@/texts/ui";
import { Async, Button, Callout, Dialog, Time, useAction } from "@/ui";
import type { Method } from "@/ui/assignment-steps";
import type { Campaign } from "@/ui/campaign";
import { MethodSelect } from "@/ui/step-dialog";

const { order: words } = texts;
const PATH = "/api/campaigns/{name}/merge-order";
const touches = ["campaigns"];

/** Says that an order stands, and ends it. */
export function StandingOrder({ campaign: { workflow: name, merge_order: order } }: { campaign: Campaign }) {
  const stop = useAction({ run: (_, key) => api.post(PATH, { path: { name }, body: { stop: true }, key }), touches, done: words.stopped });
  if (!order) return null;
  const action = (
    <Button size="sm" needs="supervisor" isBusy={stop.isBusy} onClick={() => stop.start()}>
      {words.stop}
    </Button>
  );
  return (
    <Callout tone="info" title={words.given} action={action}>
      {words.by(order.ordered_by)} <Time at={order.since} />
    </Callout>
  );
}

/** Lists what the order would never merge, and gives it. */
export function MergeOrderDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const [method, setMethod] = useState<Method>();
  const plan = useQuery({
    queryKey: ["plan", name],
    queryFn: () => api.post(PATH, { path: { name }, body: { dry_run: true } }),
    gcTime: 0,
  });
  const give = useAction({
    run: (_, key) => api.post(PATH, { path: { name }, body: { ...(method && { method }) }, key }),
    touches,
    onDone: onClose,
  });
  const footer = (
    <>
      <Button onClick={onClose}>{ui.cancel}</Button>
      <Button kind="primary" blocked={!plan.data && texts.checking} isBusy={give.isBusy} onClick={() => give.start()}>
        {words.open}
      </Button>
    </>
  );
  return (
    <Dialog open wide onOpenChange={onClose} title={words.open} description={words.about} footer={footer}>
      <div className="flex flex-col gap-3">
        <MethodSelect value={method} onChange={setMethod} />
        <Async query={plan}>
          {({ never }) =>
            never.length > 0 && (
              <Callout tone="person" title={words.never}>
                {never.map(({ repository, reason }, at) => (
                  <p key={at}>{spelledOut(`${repository}: ${reason}`)}</p>
                ))}
              </Callout>
            )
          }
        </Async>
      </div>
    </Dialog>
  );
}
