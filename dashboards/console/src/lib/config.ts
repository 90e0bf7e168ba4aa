import { basePath } from "./base-path";

/** What an installation tells its console, in /config.json. What is missing is on the same origin. */
export interface Config {
  api_url: string;
  supabase_url: string;
  supabase_anon_key: string;
  /** Null: there is no Grafana. */
  grafana_url: string | null;
  /** Null: the documentation is not hosted. */
  docs_url: string | null;
  /** Without a key or a click for so long, people are signed out. */
  idle_minutes: number;
  /** The local stack of a clone, which has the demo and the examples. */
  is_clone: boolean;
}

const sameOrigin: Config = {
  api_url: location.origin + basePath,
  supabase_url: location.origin + basePath,
  // The embedded issuer asks for none, and supabase-js takes no empty one.
  supabase_anon_key: "devart",
  grafana_url: null,
  docs_url: null,
  idle_minutes: 480,
  is_clone: false,
};

let current = sameOrigin;

export function config(): Config {
  return current;
}

/** Reads /config.json; without one everything is on the same origin. */
export async function loadConfig(): Promise<void> {
  const answer = await fetch(`${basePath}/config.json`, { cache: "no-store" }).catch(() => null);
  const isJson = answer?.headers.get("content-type")?.includes("json") ?? false;
  if (answer?.ok && isJson) {
    current = withDefaults((await answer.json()) as Partial<Record<keyof Config, unknown>>);
  }
}

export function withDefaults(given: Partial<Record<keyof Config, unknown>>): Config {
  const text = (value: unknown) => (typeof value === "string" && value !== "" ? value : null);
  const address = (value: unknown) => text(value)?.replace(/\/+$/, "") ?? null;
  const idle = Number(given.idle_minutes);
  return {
    api_url: address(given.api_url) ?? sameOrigin.api_url,
    supabase_url: address(given.supabase_url) ?? sameOrigin.supabase_url,
    supabase_anon_key: text(given.supabase_anon_key) ?? sameOrigin.supabase_anon_key,
    grafana_url: address(given.grafana_url),
    docs_url: address(given.docs_url),
    idle_minutes: idle > 0 ? idle : sameOrigin.idle_minutes,
    is_clone: given.is_clone === true,
  };
}
