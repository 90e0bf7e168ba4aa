// What running a step or a tool twice would do.
import type { Api } from "./schema.js";

export function isEffect(value: unknown): value is Api["StepEffect"] {
  return value === "pure" || value === "idempotent" || value === "once";
}

/** Returns the message for a step or tool whose options have no valid effect. */
export function needsEffect(subject: string): string {
  return (
    `${subject} must state its effect, as in { effect: "once" }: "pure" if it only reads, ` +
    '"idempotent" if running it twice does no harm, or "once" if it must not be repeated, as ' +
    "with an email or a payment"
  );
}
