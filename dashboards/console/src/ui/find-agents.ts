import { api } from "@/api/client";

/** Those whose name has these words, to choose from. */
export async function findAgents(words: string) {
  const { items } = await api.get("/api/agents", { query: { limit: Infinity } });
  const fitting = items.filter((agent) => agent.name.toLowerCase().includes(words.toLowerCase()));
  return fitting.map((agent) => ({ value: agent.id, label: agent.name }));
}
