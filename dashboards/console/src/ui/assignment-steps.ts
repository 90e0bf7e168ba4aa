import { api } from "@/api/client";
import { explain } from "@/api/problem";

export const STEPS = ["ready", "update", "merge", "redo", "close"] as const;
export type Step = (typeof STEPS)[number];
export type Method = "squash" | "merge" | "rebase";

/** An assignment that a step is meant for. `isChosen`: the user picked it, so declined work is redone too. */
export interface Target {
  id: string;
  repository: string;
  isChosen?: boolean;
}

export interface Outcome extends Target {
  result: "accepted" | "skipped" | "failed";
  message: string;
}

interface Sending {
  step: Step;
  method?: Method | undefined;
  isDryRun: boolean;
  signal?: AbortSignal;
  onProgress?: (done: number) => void;
}

/** Sends a step to each assignment in its own request. A refusal does not stop the others. */
export async function sendStep(targets: readonly Target[], { step, method, isDryRun: dry_run, signal, onProgress }: Sending): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const target of targets) {
    signal?.throwIfAborted();
    const path = { id: target.id };
    try {
      const { accepted, message } = await (step === "redo"
        ? api.post("/api/assignments/{id}/redo", { path, body: { declined: target.isChosen ?? false, dry_run } })
        : api.post("/api/assignments/{id}/actions", { path, body: { action: step, dry_run, ...(method && { method }) } }));
      outcomes.push({ ...target, result: accepted ? "accepted" : "skipped", message });
    } catch (error) {
      outcomes.push({ ...target, result: "failed", message: explain(error) });
    }
    onProgress?.(outcomes.length);
  }
  return outcomes;
}
