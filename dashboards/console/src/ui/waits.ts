import { texts } from "@/texts/states";

/** What a task can wait for, in words. */
export const waitWords = texts.waits;

export type Wait = keyof typeof waitWords;

export function isWait(name: string | null): name is Wait {
  return name !== null && Object.hasOwn(waitWords, name);
}

/** What a task waits for; null when it does not, or when nobody here may know. */
export function waitWord({ status, waits_for: wait }: { status: string; waits_for: string | null }): string | null {
  // A live update changes a row's status, but not its waits_for.
  return (status === "WAITING" || status === "AWAITING_APPROVAL") && isWait(wait) ? waitWords[wait] : null;
}
