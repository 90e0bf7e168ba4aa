// The second argument of Mastra's tools. It has the application's `requestContext` beside ids,
// writers and spans that are new in each run.
import { unwatched } from "./members.js";
import { isObject } from "./values.js";

interface MastraArgument {
  requestContext: { toJSON(): object; entries(): Iterable<[string, unknown]> };
  agent?: { agentId?: unknown; resourceId?: unknown };
}

// What Mastra keeps in `requestContext` beside the application's keys.
const OWN_KEY = /^(MastraMemory$|mastra__|__mastra)/;
// Each call has its own argument, but parallel calls must have one context.
const contexts = new WeakMap<object, object>();

export function isMastra(argument: unknown): argument is MastraArgument {
  if (!(isObject(argument) && "mastra" in argument && "requestContext" in argument)) return false;
  const { requestContext } = argument;
  return isObject(requestContext) && "toJSON" in requestContext && "entries" in requestContext;
}

/** Returns the part of the argument whose changes are replayed. */
export function mastraContext({ requestContext }: MastraArgument): object {
  for (const [key, value] of requestContext.entries()) {
    if (OWN_KEY.test(key) && isObject(value)) unwatched.add(value);
  }
  const context = contexts.get(requestContext) ?? { requestContext };
  contexts.set(requestContext, context);
  return context;
}

/** Returns the part that is compared. It lacks `threadId`, which Mastra generates for sub-agents. */
export function mastraData({ requestContext, agent }: MastraArgument): object {
  const entries = Object.entries(requestContext.toJSON()).filter(([key]) => !OWN_KEY.test(key));
  return {
    requestContext: Object.fromEntries(entries),
    agent: { agentId: agent?.agentId, resourceId: agent?.resourceId },
  };
}
