import { isSameJson, type Schemas } from "@/api";
import { texts } from "@/texts/tasks";
import { texts as ui } from "@/texts/ui";
import type { Priority, Task } from "./task";

/** What people can say of a task; named as the API names it, so that refusals find their field. */
export interface TaskValues {
  title: string;
  description: string;
  priority: Priority;
  payload: unknown;
  required_capabilities: readonly string[];
  service_id: string | null;
  estimated_cost_usd: number | null;
  max_retries: number | null;
  /** As `<input type="datetime-local">` has it. */
  run_at: string;
  timeout_seconds: number | null;
  concurrency_key: string;
  concurrency_limit: number | null;
}

export const emptyTask: TaskValues = {
  title: "",
  description: "",
  priority: "MEDIUM",
  payload: {},
  required_capabilities: [],
  service_id: null,
  estimated_cost_usd: null,
  max_retries: 3,
  run_at: "",
  timeout_seconds: null,
  concurrency_key: "",
  concurrency_limit: null,
};

export function valuesOf(task: Task): TaskValues {
  return {
    title: task.title,
    description: task.description ?? "",
    priority: task.priority,
    payload: task.payload,
    required_capabilities: task.required_capabilities,
    service_id: task.service_id,
    estimated_cost_usd: task.estimated_cost_usd,
    max_retries: task.max_retries,
    run_at: task.run_at ? localTime(task.run_at) : "",
    timeout_seconds: task.timeout_seconds,
    concurrency_key: task.concurrency_key ?? "",
    concurrency_limit: task.concurrency_limit,
  };
}

/** What must be filled in. */
export function gapsOf({ title, max_retries }: TaskValues) {
  return { title: title.trim() ? undefined : texts.missingTitle, max_retries: checkRetries(max_retries) };
}

const MOST_RETRIES = 100;

function checkRetries(count: number | null): string | undefined {
  if (count === null) return ui.needed;
  return count < 0 || count > MOST_RETRIES ? texts.retriesRange(MOST_RETRIES) : undefined;
}

/** A new task; what was left empty is left out. */
export function newTask(values: TaskValues): Schemas["NewTask"] {
  const { title, payload, priority } = values;
  const concurrencyKey = values.concurrency_key.trim();
  return {
    title: title.trim(),
    payload: payload ?? {},
    priority,
    required_capabilities: [...values.required_capabilities],
    ...(values.description && { description: values.description }),
    ...(values.service_id && { service_id: values.service_id }),
    ...(values.estimated_cost_usd !== null && { estimated_cost_usd: values.estimated_cost_usd }),
    ...(values.max_retries !== null && { max_retries: values.max_retries }),
    ...(values.run_at && { run_at: new Date(values.run_at).toISOString() }),
    ...(values.timeout_seconds !== null && { timeout_seconds: values.timeout_seconds }),
    ...(concurrencyKey && { concurrency_key: concurrencyKey }),
    ...(values.concurrency_limit !== null && { concurrency_limit: values.concurrency_limit }),
  };
}

/** What is different from before; null clears. Others may have changed the rest meanwhile. */
export function changesOf(before: TaskValues, after: TaskValues): Schemas["TaskChanges"] {
  const isChanged = (name: keyof TaskValues) => !isSameJson(before[name], after[name]);
  return {
    ...(isChanged("title") && { title: after.title.trim() }),
    ...(isChanged("description") && { description: after.description || null }),
    ...(isChanged("priority") && { priority: after.priority }),
    ...(isChanged("payload") && { payload: after.payload ?? {} }),
    ...(isChanged("required_capabilities") && {
      required_capabilities: [...after.required_capabilities],
    }),
    ...(isChanged("service_id") && { service_id: after.service_id }),
    ...(isChanged("estimated_cost_usd") && { estimated_cost_usd: after.estimated_cost_usd }),
    ...(isChanged("max_retries") && after.max_retries !== null && { max_retries: after.max_retries }),
    ...(isChanged("run_at") && {
      run_at: after.run_at ? new Date(after.run_at).toISOString() : null,
    }),
    ...(isChanged("timeout_seconds") && { timeout_seconds: after.timeout_seconds }),
  };
}

/** `2026-12-23T23:45` in the reader's time zone. */
export function localTime(at: string): string {
  const date = new Date(at);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}
