// Frameworks put random ids in chunks, which would make each attempt's answer look new.
import type { Work } from "./parallel.js";
import { isObject } from "./values.js";

interface Scope {
  prefix: string;
  ids: Map<unknown, string>;
}

/** Numbers text and reasoning parts. Each step and tool counts its own, since a replay skips it. */
export class StableIds {
  readonly #attempt: Scope = { prefix: "", ids: new Map() };
  readonly #scopes = new WeakMap<Work, Scope>();

  constructor(private readonly taskId: string) {}

  replace(chunk: unknown, enclosing: Work[]): unknown {
    if (!(isObject(chunk) && "type" in chunk) || typeof chunk.type !== "string") return chunk;
    if (chunk.type === "start" && "messageId" in chunk) return { ...chunk, messageId: this.taskId };
    if (!("id" in chunk && /^(text|reasoning)-(start|delta|end)$/.test(chunk.type))) return chunk;
    const scopes = [this.#attempt, ...enclosing.map((it) => this.#scope(it))];
    const isStart = chunk.type.endsWith("start");
    const owner = isStart ? undefined : scopes.findLast((it) => it.ids.has(chunk.id));
    const { prefix, ids } = owner ?? scopes.at(-1) ?? this.#attempt;
    if (!ids.has(chunk.id)) ids.set(chunk.id, `${prefix}${ids.size}`);
    return { ...chunk, id: ids.get(chunk.id) };
  }

  #scope(work: Work): Scope {
    const scope = this.#scopes.get(work) ?? {
      prefix: `${fnv1a(work.identity ?? work.key)}-`,
      ids: new Map<unknown, string>(),
    };
    this.#scopes.set(work, scope);
    return scope;
  }
}

/** Web Crypto has no synchronous hash. */
function fnv1a(text: string): string {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return (hash >>> 0).toString(36);
}
