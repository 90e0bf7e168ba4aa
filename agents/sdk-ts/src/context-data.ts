// The application's data in a context, as text that can be compared between attempts.
import { type Members, membersOf, unwatched } from "./members.js";
import type { Present } from "./present.js";
import { type Class, isObject, prototypesOf } from "./values.js";

/** A value as it is, and without the current time. */
export type Texts = [exact: string, masked: string];

export interface Reading {
  present: Present;
  /** The keys to leave out. */
  volatile?: ReadonlySet<unknown>;
  /** The classes that are known to be the application's. */
  classes?: readonly Class[];
  /** The default reads the current members. */
  read?: (object: object) => Members;
}

// It is new in each attempt, as the time is.
const GATEWAY_KEY = /dvg_[0-9a-f]{32}_[0-9a-f]+/g;
// An instance with one of these methods is a client, a pool, an emitter or a promise.
const LIBRARY_METHODS = ["fetch", "request", "query", "connect", "$connect", "on", "then"];

/** Returns a scalar, or an object's members. A function or a library's object has no data. */
export function dataOf(value: unknown, reading: Reading): Members | string | undefined {
  const data = isObject(value) ? ownForm(value, reading.classes) : value;
  if (isObject(data)) return (reading.read ?? membersOf)(data);
  if (typeof data === "string") return data;
  if (typeof data === "bigint") return String(data);
  return data === null || typeof data === "number" || typeof data === "boolean"
    ? String(data)
    : undefined;
}

/** Returns the text of all data in a value, if it has any. */
export function textsOf(root: unknown, reading: Reading): Texts | undefined {
  const [parts, pending, seen] = [[] as string[], [root], new Set<unknown>()];
  while (pending.length > 0) {
    const value = pending.pop();
    const data = dataOf(value, reading);
    if (typeof data === "string") parts.push(data);
    if (typeof data !== "object" || seen.has(value)) continue;
    seen.add(value);
    const members = [...data]
      .filter(([key, item]) => item !== undefined && !reading.volatile?.has(key))
      .map(([key, item]) => ({ key, item, name: isObject(key) ? "" : String(key) }))
      .sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
    parts.push(`{${members.length}`);
    for (const { key, item } of members) pending.push(item, key);
  }
  if (parts.length === 0) return undefined;
  const text = parts.join("\0");
  return [text, reading.present.masked(text.replace(GATEWAY_KEY, "<key>"))];
}

function ownForm(value: object, classes: readonly Class[] = []): unknown {
  const [prototype] = prototypesOf(value);
  const isCollection = [Array, Map, Set, Uint8Array].some((it) => value instanceof it);
  if (!prototype || isCollection || classes.some((it) => it.prototype === prototype)) return value;
  // LangChain's messages and callback managers have new ids in each attempt.
  if (unwatched.has(value) || "lc_namespace" in value || "inheritableHandlers" in value) return undefined;
  try {
    if ("toJSON" in value) return (value as { toJSON(): unknown }).toJSON();
    return isLibraryObject(value) ? undefined : value;
  } catch {
    return value;
  }
}

export function isLibraryObject(instance: object): boolean {
  return instance instanceof EventTarget || hasMethod(instance, LIBRARY_METHODS);
}

export function hasMethod(instance: object, names: string[]): boolean {
  try {
    return names.some((it) => typeof Reflect.get(instance, it) === "function");
  } catch {
    return false;
  }
}
