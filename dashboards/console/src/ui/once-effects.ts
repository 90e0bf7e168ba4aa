import type { Schemas } from "@/api";

/** The key of a tool call's step. An agent's own step may begin with "tool:" too. */
export const TOOL_STEP = /^tool:(.+):[0-9a-f]{32}:\d+$/s;

/** The names of the `once` tools and the keys of the other `once` steps that have started. */
export function onceEffects(steps: readonly Schemas["Step"][]): { tools: string[]; steps: string[] } {
  const tools = new Set<string>();
  const plainSteps: string[] = [];
  for (const { key } of steps.filter(({ effect, tries }) => effect === "once" && tries > 0)) {
    const tool = TOOL_STEP.exec(key)?.[1];
    if (tool === undefined) plainSteps.push(key);
    else tools.add(tool);
  }
  return { tools: [...tools], steps: plainSteps };
}
