import type { RowOf } from "@/live";
import { texts } from "@/texts/health";
import type { State } from "@/ui";

export type Delivery = RowOf<"/api/webhooks/deliveries">;

/** What a delivery is about: `acme/app#7`. Those of earlier versions tell it in one text. */
export function aboutOf(delivery: Pick<Delivery, "repository" | "pull_number" | "subject">) {
  const { repository, pull_number: number, subject } = delivery;
  if (repository === null) return subject;
  return number === null ? repository : `${repository}#${number}`;
}

/** What became of it, and why. */
export function outcomeOf(delivery: Pick<Delivery, "status" | "task_id" | "reason">): {
  state: State;
  label: string;
} {
  const { status, task_id, reason } = delivery;
  const isTaken = status === "accepted";
  const outcome = !isTaken ? texts.ignored : task_id === null ? texts.taken : texts.accepted;
  return {
    state: isTaken ? "done" : "off",
    label: reason === null ? outcome : texts.because(outcome, reason),
  };
}
