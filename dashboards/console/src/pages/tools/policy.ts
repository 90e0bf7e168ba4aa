import type { Schemas } from "@/api";

export type Policy = Schemas["Policy"];
export type Definition = Schemas["PolicyDefinition"];

/** What the editor starts from: a stored policy, a tool's name, or neither. */
export interface Draft {
  policy?: Policy;
  tool?: string;
}

/** The same object, with these members first. Postgres sorts the members of JSON by length. */
export function ordered(mapping: object, first: readonly string[]): object {
  const places = first.filter((name) => name in mapping).map((name) => [name, null]);
  return { ...Object.fromEntries(places), ...mapping } as object;
}

/** The resources that a change of a policy affects. */
export const TOUCHED = ["policies", "policy-warnings", "policy-totals", "tool-activity"];
