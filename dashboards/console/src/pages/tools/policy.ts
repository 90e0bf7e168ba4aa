import type { Schemas } from "@/api";

export type Policy = Schemas["Policy"];
export type Definition = Schemas["PolicyDefinition"];

/** What the editor starts from: a stored policy, a tool's name, or neither. */
export interface Draft {
  policy?: Policy;
  tool?: string;
}

/** The resources that a change of a policy affects. */
export const TOUCHED = ["policies", "policy-warnings", "policy-totals", "tool-activity"];
