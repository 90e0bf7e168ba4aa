import type { Schemas } from "@/api";

export type RateLimit = Schemas["RateLimit"];
export type Scope = RateLimit["scope"];

/** Each limit, and the member that has its usage. */
export const measures = [
  ["requests_per_minute", "requests_used"],
  ["tokens_per_minute", "tokens_used"],
  ["calls_in_flight", "calls_running"],
] as const;

/** The role that sets limits of this scope. */
export const roleFor = (scope: Scope) => (scope === "key" || scope === "agent" ? "admin" : "installation");
