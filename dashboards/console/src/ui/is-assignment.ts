import type { Schemas } from "@/api/types";

/** No agent claims an assignment: its turns do the work. */
export function isAssignment({ kind }: Schemas["Task"]): boolean {
  return kind === "assignment";
}
