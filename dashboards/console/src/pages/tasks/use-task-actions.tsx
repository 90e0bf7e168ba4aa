import type { ReactNode } from "react";
import { api, newKey } from "@/api";
import { useOpen } from "@/app";
import { texts } from "@/texts/tasks";
import { Cost, toast, useAction, useConfirm } from "@/ui";
import type { Task } from "./task";

const touches = ["tasks", "inbox", "overview", "workflow-runs", "assignments", "campaigns"];

/** What becomes of a task, and what it has cost. */
async function withCost(body: string, id: string): Promise<ReactNode> {
  const costs = await api.get("/api/tasks/{id}/costs", { path: { id } }).catch(() => null);
  if (!costs) return body;
  return (
    <>
      {body} {texts.hasCost} <Cost usd={costs.total_usd} presumed={costs.presumed_usd} />.
    </>
  );
}

/** What can be done with one task, with its question where it cannot be undone. */
export function useTaskActions() {
  const confirm = useConfirm();
  const { current, open, close } = useOpen();
  const post = useAction({
    run: (action: () => Promise<{ said: string }>) => action(),
    touches: [...touches, "stop"],
    done: ({ said }) => said,
  });
  const run = (call: (key: string) => Promise<unknown>, said: string) =>
    post.start(async () => {
      await call(newKey());
      return { said };
    });

  return {
    isBusy: post.isBusy,
    retry: ({ id }: Pick<Task, "id">) =>
      run((key) => api.post("/api/tasks/{id}/retry", { path: { id }, key }), texts.retried),
    pause: ({ id }: Task) =>
      run((key) => api.post("/api/tasks/{id}/pause", { path: { id }, body: {}, key }), texts.paused),
    resume: ({ id }: Task) =>
      run((key) => api.post("/api/tasks/{id}/resume", { path: { id }, key }), texts.resumed),
    cancel: async ({ id, title }: Pick<Task, "id" | "title">, effect = texts.cancelBody) => {
      const sure = await confirm({
        title: texts.cancelTitle(title),
        body: await withCost(effect, id),
        action: texts.cancelAction,
        ask: { label: texts.reason, optional: true },
      });
      if (!sure) return;
      const body = sure.answer === "" ? {} : { reason: sure.answer };
      run((key) => api.post("/api/tasks/{id}/cancel", { path: { id }, body, key }), texts.cancelled);
    },
    remove: async ({ id, title }: Task) => {
      const sure = await confirm({
        title: texts.removeTitle(title),
        body: await withCost(texts.removeBody, id),
        action: texts.removeAction,
      });
      if (!sure) return;
      run((key) => api.delete("/api/tasks/{id}", { path: { id }, key }), texts.removed);
      if (current?.id === id) close();
    },
    trust: async ({ id, title }: Task) => {
      const sure = await confirm({
        title: texts.trustTitle(title),
        body: texts.trustBody,
        action: texts.trust,
        isHarmless: true,
        ask: { label: texts.reason },
      });
      if (!sure) return;
      const body = { reason: sure.answer };
      run((key) => api.post("/api/tasks/{id}/trust", { path: { id }, body, key }), texts.trusted);
    },
    unflag: async ({ id }: Task) => {
      const sure = await confirm({
        title: texts.unflagTitle,
        body: texts.unflagBody,
        action: texts.unflag,
        isHarmless: true,
        ask: { label: texts.reason },
      });
      if (!sure) return;
      const body = { reason: sure.answer };
      run((key) => api.post("/api/tasks/{id}/unflag", { path: { id }, body, key }), texts.unflagged);
    },
    /** Says that there is a new one, with the way to it. */
    announce: (task: Task, title: string) =>
      toast({ title, action: { label: texts.show, run: () => open("task", task.id) } }),
  };
}
