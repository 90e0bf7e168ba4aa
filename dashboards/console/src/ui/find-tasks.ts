import { api } from "@/api/client";

/** Tasks by title or id, to choose from. */
export async function findTasks(words: string) {
  const { items } = await api.get("/api/tasks", { query: { q: words.trim(), limit: 50 } });
  return items.map(({ id, title }) => ({ value: id, label: title, detail: id.slice(-8) }));
}

/** The latest 200 runs by workflow name or id, to choose from. */
export async function findRuns(words: string) {
  const { items } = await api.get("/api/workflow-runs", { query: { limit: 200 } });
  const wanted = words.trim().toLowerCase();
  return items
    .filter(({ id, workflow }) => workflow.toLowerCase().includes(wanted) || id.endsWith(wanted))
    .map(({ id, workflow, version }) => ({ value: id, label: `${workflow} v${version}`, detail: id.slice(-8) }));
}
