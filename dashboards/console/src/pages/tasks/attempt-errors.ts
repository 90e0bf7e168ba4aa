import { isObject, type Schemas } from "@/api";

export interface AttemptError {
  /** Of the event that ended the attempt. */
  id: number;
  attempt: number;
  error: string;
}

/** The error of each failed attempt, newest first. The history omits an error that repeats the previous one. */
export function attemptErrors(phases: readonly Schemas["Phase"][]): AttemptError[] {
  const errors: AttemptError[] = [];
  for (const [at, { id, status, detail }] of phases.entries()) {
    const before = phases[at - 1];
    if (before?.status !== "IN_PROGRESS" || status === "CANCELLED") continue;
    const recorded = isObject(detail) && typeof detail.error === "string" ? detail.error : undefined;
    const hasFailed = status === "FAILED" || status === "SCHEDULED";
    const error = recorded ?? (hasFailed ? errors[0]?.error : undefined);
    if (error !== undefined) errors.unshift({ id, attempt: before.attempt, error });
  }
  return errors;
}
