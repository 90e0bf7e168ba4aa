import { api } from "@/api";
import type { InboxItem } from "@/ui/waiting";
import type { Wish } from "./choices";
import { stopOf } from "./matters";

/** A wish, and what was said with it. */
export interface Answer {
  item: InboxItem;
  wish: Wish;
  comment?: string;
  /** A person or a service. */
  to?: string;
  /** For a budget request: the amount to approve instead. */
  usd?: number;
  until?: string;
  /** Left out: the one that it has. */
  payload?: unknown;
  /** The answer to a question, or the result of a step that happened. */
  value?: unknown;
  /** Runs once the API has accepted it. */
  onSent?: () => void;
}

const votes = {
  yes: "approve",
  amount: "approve",
  no: "reject",
  back: "revise",
  other: "substitute",
  delegate: "delegate",
  same_work: "same_work",
  same_work_everywhere: "same_work_everywhere",
  other_work: "other_work",
  use_earlier: "use_earlier",
  run_again: "run_again",
  stop: "stop",
} as const;

/** Asks the API for it. */
export function send(answer: Answer, key: string): Promise<unknown> {
  const { item, wish } = answer;
  if (wish === "snooze" || wish === "unsnooze") {
    const until = answer.until ?? null;
    return api.post("/api/inbox/{id}/snooze", { path: { id: item.id }, body: { until }, key });
  }
  if (wish === "answer" || wish === "confirm" || wish === "decline") {
    const path = { id: item.question?.task_id ?? "", question_id: item.id };
    const body = { answer: wish === "answer" ? answer.value : wish === "confirm" };
    return api.post("/api/tasks/{id}/questions/{question_id}/answer", { path, body, key });
  }
  if (wish === "happened") return confirmStep(answer, key);
  if (wish === "seen") return api.post("/api/tasks/{id}/acknowledge", { path: { id: item.id }, key });
  return item.approval ? vote(item.id, votes[wish], answer, key) : remedy(answer, key);
}

function vote(id: string, decision: (typeof votes)[keyof typeof votes], answer: Answer, key: string) {
  return api.post("/api/approvals/{id}/decision", {
    path: { id },
    body: {
      decision,
      comment: answer.comment || null,
      amount_usd: answer.usd,
      service_id: decision === "substitute" ? answer.to : null,
      delegate_to: decision === "delegate" ? answer.to : null,
    },
    key,
  });
}

/** That a step happened of which nobody knew it: its task goes on. */
function confirmStep({ item: { approval }, value }: Answer, key: string) {
  const detail = approval?.detail as { step: string };
  const path = { id: approval?.subject_id ?? "", key: detail.step };
  return api.post("/api/tasks/{id}/steps/{key}/confirm", { path, body: { result: value }, key });
}

async function remedy({ item, comment, payload }: Answer, key: string): Promise<unknown> {
  const path = { id: item.id };
  switch (item.kind) {
    case "task":
      // An edit that was made is no harm when the retry is refused.
      if (payload !== undefined) await api.put("/api/tasks/{id}", { path, body: { payload } });
      return api.post("/api/tasks/{id}/retry", { path, key });
    case "run":
      return api.post("/api/workflow-runs/{id}/retry", { path, key });
    case "schedule":
      return api.put("/api/schedules/{id}", { path, body: { is_active: true }, key });
    case "stop":
      return resume(item, key);
    default:
      return api.post("/api/tasks/{id}/cancel", { path, body: { reason: comment || null }, key });
  }
}

const resumes = {
  agent: "/api/agents/{id}/resume",
  service: "/api/services/{id}/resume",
  run: "/api/workflow-runs/{id}/resume",
  task: "/api/tasks/{id}/resume",
} as const;

function resume(item: InboxItem, key: string): Promise<unknown> {
  const { scope, id } = stopOf(item);
  if (id === null) return api.post("/api/stop/release", { key });
  return api.post(resumes[scope as keyof typeof resumes], { path: { id }, key });
}
