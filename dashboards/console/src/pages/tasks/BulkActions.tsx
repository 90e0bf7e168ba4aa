import type { ReactNode } from "react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/tasks";
import { Button, Money, toast, useAction, useConfirm } from "@/ui";
import { obstacles, type Task } from "./task";

type Act = "cancel" | "retry" | "delete";

/** So many the API takes in one call. */
const AT_ONCE = 200;

/** Of so many it is asked what they have cost: that is a call for each. */
const MOST_COSTS = 100;

/** What becomes of tasks, and what they have cost: each by itself, since one may be part of another. */
async function withCosts(body: string, tasks: readonly Task[]): Promise<ReactNode> {
  const answers = tasks
    .slice(0, MOST_COSTS)
    .map(({ id }) => api.get("/api/tasks/{id}/costs", { path: { id } }).catch(() => null));
  const known = (await Promise.all(answers)).filter((it) => it !== null);
  if (known.length === 0) return body;
  const isAll = known.length === tasks.length;
  return (
    <>
      {body} {isAll ? texts.bulk.haveCost : texts.bulk.haveCostAtLeast}{" "}
      <Money usd={known.reduce((sum, { own_usd }) => sum + own_usd, 0)} />.
    </>
  );
}

interface BulkActionsProps {
  tasks: Task[];
  clear: () => void;
}

/** What can be done with all selected tasks; each by itself, so one refusal stops no other. */
export function BulkActions({ tasks, clear }: BulkActionsProps) {
  const confirm = useConfirm();
  const action = useAction({
    // Others may be selected by the time that somebody is sure.
    run: async ({ act, ids }: { act: Act; ids: string[] }) => {
      const items: Schemas["BulkOutcome"][] = [];
      for (let at = 0; at < ids.length; at += AT_ONCE) {
        const task_ids = ids.slice(at, at + AT_ONCE);
        const answer = await api.post("/api/tasks/bulk", { body: { action: act, task_ids } });
        items.push(...answer.items);
      }
      return { items };
    },
    touches: ["tasks", "inbox", "overview"],
    onDone: ({ items }) => {
      const refused = items.filter((item) => item.problem !== null);
      const done = items.length - refused.length;
      if (done > 0) toast({ title: texts.bulk.done(done) });
      const why = refused[0]?.problem;
      if (why) toast({ title: texts.bulk.refused(refused.length, why), kind: "failed" });
      clear();
    },
  });
  const ids = tasks.map((task) => task.id);
  const askToCancel = async () => {
    const isSure = await confirm({
      title: texts.bulk.cancelTitle(tasks.length),
      body: await withCosts(texts.bulk.cancelBody, tasks),
      action: texts.cancelAction,
    });
    if (isSure) action.start({ act: "cancel", ids });
  };
  const askToRemove = async () => {
    const isSure = await confirm({
      title: texts.bulk.removeTitle(tasks.length),
      body: await withCosts(texts.bulk.removeBody, tasks),
      action: texts.remove,
    });
    if (isSure) action.start({ act: "delete", ids });
  };
  // One that cannot is enough to say why; those that can are done all the same.
  const blocked = (name: "cancel" | "retry" | "remove") => {
    const found = tasks.map((task) => obstacles(task)[name]);
    return found.every((it) => it !== null) ? (found[0] ?? null) : null;
  };
  return (
    <>
      <Button
        size="sm"
        needs="supervisor"
        isBusy={action.isBusy}
        blocked={blocked("retry")}
        onClick={() => action.start({ act: "retry", ids })}
      >
        {texts.retry}
      </Button>
      <Button
        size="sm"
        needs="supervisor"
        isBusy={action.isBusy}
        blocked={blocked("cancel")}
        onClick={() => void askToCancel()}
      >
        {texts.cancel}
      </Button>
      <Button
        size="sm"
        needs="supervisor"
        isBusy={action.isBusy}
        blocked={blocked("remove")}
        onClick={() => void askToRemove()}
      >
        {texts.remove}
      </Button>
    </>
  );
}
