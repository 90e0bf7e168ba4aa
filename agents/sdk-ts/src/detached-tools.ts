// Finds a tool that changes `this` and is called without that object, as in `execute: shop.add`.
// An arrow function keeps its `this` out of reach, so only its source shows such a change.
import { isFrameworks, isLeftOut } from "./receivers.js";
import { isObject, prototypesOf } from "./values.js";

const ARROW = /^(async\s*)?(\(|[\w$]+\s*=>)/;
const USE = /(\+\+|--|\bdelete\s)?\s*\bthis((?:\??\.[\w$]+|\[[^\]]*\])+)\s*(\(|\+\+|--|(?:[-+*/%&|^?]{1,2})?=(?![=>]))?/g;
const MUTATORS = /^(push|pop|shift|unshift|splice|sort|reverse|fill|set|add|delete|clear)$/;

/** Returns the error's text if a replay would lose what the call does to `this`. */
export function detachedProblem(
  tool: { tool: string; effect: string },
  self: unknown,
  source: string,
  volatile: ReadonlySet<string>,
): string | undefined {
  if (!ARROW.test(source) || volatile.has("this")) return undefined;
  const uses = [...source.matchAll(USE)].map(([, prefix, chain = "", suffix]) => {
    const names = [...chain.matchAll(/\.([\w$]+)/g)].map(([, name = ""]) => name);
    // The object's own method may change anything, unless the tool says that it only reads.
    const callChanges = names.length === 1 ? tool.effect !== "pure" : MUTATORS.test(names.at(-1) ?? "");
    return { names, changes: suffix === "(" ? callChanges : Boolean(prefix ?? suffix) };
  });
  if (isObject(self) && !isFrameworks(self)) {
    const isInstance = prototypesOf(self).length > 0;
    if (isInstance || uses.some(({ names: [field = ""] }) => field in self)) return undefined;
  }
  const isIgnored = (name: string, at: number, names: string[]) => {
    const path = names.slice(0, at + 1).join(".");
    return isLeftOut(name) || [name, path, `this.${path}`].some((it) => volatile.has(it));
  };
  const field = uses.find((it) => it.changes && !it.names.some(isIgnored))?.names[0];
  if (field === undefined) return undefined;
  return (
    `tool ${tool.tool} may change its object through this.${field}, and is called without that object, so a ` +
    "replay would lose the change. Call it as a method, as in execute: (...args) => shop.add(...args), " +
    `or give it replay: false. If no task needs the change back, list "${field}" in the agent's option volatile`
  );
}
