import type { RowOf } from "@/live";
import { texts } from "@/texts/settings";
import type { State } from "@/ui";

export type Grant = RowOf<"/api/approval-grants">;

type Standing = Pick<Grant, "granted_at" | "ended_at" | "expires_at" | "uses" | "max_uses">;

/** Whether a standing approval counts, as a mark and in words. */
export function standing(grant: Standing, now: number): { state: State; word: string; isOpen: boolean } {
  const { states } = texts.grants;
  if (grant.ended_at !== null) return { state: "off", word: states.ended, isOpen: false };
  if (Date.parse(grant.expires_at) <= now) return { state: "off", word: states.expired, isOpen: false };
  if (grant.granted_at === null) return { state: "person", word: states.asked, isOpen: true };
  if (grant.uses >= grant.max_uses) return { state: "off", word: states.used, isOpen: false };
  return { state: "done", word: states.counts, isOpen: true };
}
