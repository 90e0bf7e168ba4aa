import { useQuery } from "@tanstack/react-query";
import { api } from "@/api/client";
import { type Role, useCan } from "@/api/roles";
import { config } from "@/lib/config";

type Names = ReadonlyMap<string, string>;

const none: Names = new Map();

const agents = async (): Promise<Names> => {
  const { items } = await api.get("/api/agents", { query: { limit: Infinity } });
  return new Map(items.map((agent) => [agent.id, agent.name]));
};

const people = async (): Promise<Names> => {
  // Supabase Auth may also hold the accounts of all customers.
  const limit = config().supabase_url === config().api_url ? Infinity : 200;
  const { items } = await api.get("/api/users", { query: { limit } });
  return new Map(items.map((person) => [person.id, person.email]));
};

const scripts = async (): Promise<Names> => {
  const { items } = await api.get("/api/service-accounts", { query: { limit: Infinity } });
  return new Map(items.map((account) => [account.id, account.name]));
};

const keys = async () => (await api.get("/api/keys", { query: { revoked: true, limit: Infinity } })).items;

const sources: Record<string, () => Promise<Names>> = {
  agent: agents,
  person: people,
  script: scripts,
  key: async () => new Map((await keys()).map(({ id, name, owner }) => [id, owner ? `${name} (${owner})` : name])),
  owner: async () => new Map((await keys()).flatMap(({ user_id, owner }) => (user_id && owner ? [[user_id, owner]] : []))),
  // By who they are in histories: `user:<id>`.
  actor: async () => {
    const all = await Promise.all([people(), scripts(), agents()]);
    const prefixes = ["user", "service", "agent"];
    return new Map(
      all.flatMap((names, at) => [...names].map(([id, name]) => [`${prefixes[at]}:${id}`, name])),
    );
  },
  service: async () => {
    const { items } = await api.get("/api/services", { query: { limit: Infinity } });
    return new Map(items.map((service) => [service.id, service.name]));
  },
  // By itself: what agents can do, and tasks may ask for.
  capability: async () => {
    const { items } = await api.get("/api/agents", { query: { limit: Infinity } });
    const inService = items.filter((agent) => agent.status !== "DEACTIVATED");
    const names = inService.flatMap((agent) => agent.capabilities).sort();
    return new Map(names.map((name) => [name, name]));
  },
  // Each id is one version.
  workflow: async () => {
    const { items } = await api.get("/api/workflows", { query: { limit: Infinity } });
    return new Map(items.map((workflow) => [workflow.id, `${workflow.name} v${workflow.version}`]));
  },
};

/** Who may ask; everybody else sees ids. */
const askedBy: Record<string, Role> = { person: "supervisor", actor: "supervisor" };

/** The names of agents or services, which tasks and charges know by their ids. */
export function useNames(kind: string): Names {
  const source = sources[kind];
  const may = useCan()(askedBy[kind] ?? "viewer");
  const names = useQuery({
    queryKey: ["names", kind],
    queryFn: () => source?.() ?? none,
    enabled: source !== undefined && may,
    staleTime: 60_000,
  });
  return names.data ?? none;
}

/** Finds things of a kind by a part of their names, as the options of a filter. */
export function findNamed(kind: string) {
  return async (words: string) =>
    [...((await sources[kind]?.()) ?? none)]
      .filter(([, name]) => name.toLowerCase().includes(words.trim().toLowerCase()))
      .map(([value, label]) => ({ value, label }));
}

/** What a thing is called; the end of its id when nobody knows. */
export function EntityName({ kind, id }: { kind: string; id: string }) {
  const name = useNames(kind).get(id);
  return name ?? <span className="font-mono text-xs">{/[\da-f]{12}$/.test(id) ? id.slice(-8) : id}</span>;
}
