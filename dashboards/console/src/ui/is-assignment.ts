import type { Schemas } from "@/api/types";

/** No agent claims an assignment: its turns do the work. */
export function isAssignment({ required_capabilities: required }: Schemas["Task"]): boolean {
  return required.length === 1 && required[0] === "devart:assignment";
}
