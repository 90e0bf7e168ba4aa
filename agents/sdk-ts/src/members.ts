// Reads the members of the objects in a context.
import { hasPrivateState, isObject, type Path, prototypesOf, toBase64 } from "./values.js";

export type Members = Map<unknown, unknown>;

/** Stands for state that can be compared but not assigned. */
const PRIVATE = Symbol("private state");

/** The SDK's own objects, which an application may keep in a context. */
export const unwatched = new WeakSet<object>();

/** Returns the object at a path, or throws. */
export function objectAt(root: object, path: Path): object {
  return path.reduce((object: object, key) => {
    const item = memberOf(object, key);
    if (isObject(item)) return item;
    throw new TypeError(`${show(path)} does not exist in this attempt`);
  }, root);
}

export function memberOf(object: object, key: unknown): unknown {
  if (object instanceof Set) return object.has(key) ? key : undefined;
  return object instanceof Map ? object.get(key) : ownValue(object, String(key));
}

/** The paths of a receiver begin with `this`. */
export function show(path: Path): string {
  return (path[0] === "this" ? path : ["context", ...path]).map(String).join(".");
}

export function membersOf(object: object): Members {
  // Connections, pools and streams change by themselves.
  const isEmitter = "removeListener" in object || object instanceof EventTarget;
  if (isEmitter || unwatched.has(object)) return new Map();
  if (object instanceof Map || object instanceof Set) return new Map(object.entries());
  if (object instanceof Date) return new Map([[PRIVATE, object.getTime()]]);
  if (object instanceof Uint8Array || object instanceof ArrayBuffer) {
    return new Map([[PRIVATE, toBase64(new Uint8Array(object))]]);
  }
  const members = new Map<unknown, unknown>(
    Object.keys(object).map((key) => [key, ownValue(object, key)]),
  );
  if (Array.isArray(object)) return members.set("length", object.length);
  return hasPrivateState(object) ? members.set(PRIVATE, readGetters(object)) : members;
}

function ownValue(object: object, key: string): unknown {
  return Object.getOwnPropertyDescriptor(object, key)?.value;
}

function readGetters(object: object): string {
  const properties = prototypesOf(object).flatMap((it) =>
    Object.values(Object.getOwnPropertyDescriptors(it)),
  );
  const texts = properties.map((property) => {
    try {
      return JSON.stringify(property.get?.call(object));
    } catch {
      return "";
    }
  });
  return texts.join();
}
