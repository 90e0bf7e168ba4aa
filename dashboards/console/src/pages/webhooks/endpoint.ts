import type { Schemas } from "@/api";
import { texts } from "@/texts/webhooks";

export type Endpoint = Schemas["WebhookEndpoint"];

/** Webhooks are in private tables, which Realtime does not publish. */
export const POLL_MS = 2_000;

export const touches = ["webhook-endpoints"] as const;

const states = {
  active: "done",
  failing: "person",
  disabled: "off",
  pending: "waiting",
  delivered: "done",
  failed: "failed",
} as const;

/** The mark of an endpoint or a message. */
export function markOf(status: keyof typeof states) {
  return { state: states[status], label: texts.statuses[status] };
}
