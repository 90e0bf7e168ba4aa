import { api } from "@/api";
import { texts } from "@/texts/health";
import { useAction, useConfirm } from "@/ui";

/** Messages that were given up: some, or all of a topic. */
export type Buried = { ids: number[] } | { topic: string };

/** So many of a topic are taken at once. */
const BATCH = 1_000;

/** Calls until a topic has no more. */
async function all(buried: Buried, call: (body: Buried) => Promise<{ count: number }>) {
  let total = 0;
  for (;;) {
    const { count } = await call(buried);
    total += count;
    if ("ids" in buried || count < BATCH) return total;
  }
}

const touches = ["outbox", "health"];

/** What admins can do about them. */
export function useBuried() {
  const confirm = useConfirm();
  const replay = useAction({
    run: (buried: Buried) => all(buried, (body) => api.post("/api/outbox/replay", { body })),
    touches,
    done: (count) => texts.replayed(texts.messages(count)),
  });
  const purge = useAction({
    run: (buried: Buried) => all(buried, (body) => api.post("/api/outbox/purge", { body })),
    touches,
    done: (count) => texts.purged(texts.messages(count)),
  });
  return {
    isBusy: replay.isBusy || purge.isBusy,
    replay: replay.start,
    /** True: they are being purged. */
    purge: async (buried: Buried, what: string): Promise<boolean> => {
      const sure = await confirm({
        title: texts.purgeTitle(what),
        body: texts.purgeBody,
        action: texts.purgeAction(what),
      });
      if (sure) purge.start(buried);
      return sure !== null;
    },
  };
}
