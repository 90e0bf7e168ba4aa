// Finds what changed in an object graph, and makes the same changes to another.
import {
  type Class,
  hasPrivateState,
  isObject,
  pack,
  type Packed,
  type Path,
  prototypesOf,
  toBase64,
  unpack,
} from "./values.js";

/** The path of a member and its new value. Without a value, the member was deleted. */
export type Change = [path: Path, value?: unknown];

/** Stands for state that can be compared but not assigned. */
const PRIVATE = Symbol("private state");

/** The SDK's own objects, which an application may keep in a context. */
export const unwatched = new WeakSet<object>();

export class Snapshot {
  readonly #paths = new Map<object, Path>();
  readonly #members = new Map<object, Map<unknown, unknown>>();

  constructor(root: object) {
    this.#paths.set(root, []);
    for (const [object, path] of this.#paths) {
      const members = membersOf(object);
      this.#members.set(object, members);
      for (const [key, item] of members) {
        if (isObject(item) && !this.#paths.has(item)) this.#paths.set(item, [...path, key]);
      }
    }
  }

  /** Returns the changes since the snapshot was taken. */
  changes(): Change[] {
    const changes: Change[] = [];
    for (const [object, before] of this.#members) {
      const [path, after] = [this.#paths.get(object) ?? [], membersOf(object)];
      for (const key of before.keys()) if (!after.has(key)) changes.push([[...path, key]]);
      for (const [key, item] of after) {
        if (!before.has(key) || !Object.is(before.get(key), item))
          changes.push([[...path, key], item]);
      }
    }
    return changes;
  }

  /** Throws a `TypeError` for changes that `applyChanges` could not make. */
  pack(changes: Change[], classes: readonly Class[]): Packed {
    for (const [path] of changes) {
      const at = path.findIndex((key) => typeof key !== "string" && typeof key !== "number");
      if (at >= 0)
        throw new TypeError(`a change inside ${show(path.slice(0, at))} cannot be stored`);
    }
    return pack(changes, classes, this.#paths);
  }
}

/** Applies packed changes, and returns them. */
export function applyChanges(root: object, packed: Packed, classes: readonly Class[]): Change[] {
  const find = (path: Path): object =>
    path.reduce((object: object, key) => {
      const item: unknown = object instanceof Map ? object.get(key) : ownValue(object, String(key));
      if (isObject(item)) return item;
      throw new TypeError(`${show(path)} does not exist in this attempt`);
    }, root);
  const changes = unpack(packed, classes, find) as Change[];
  // All paths refer to the state before the first change.
  const targets = changes.map((change) => [find(change[0].slice(0, -1)), change] as const);
  for (const [target, change] of targets) assign(target, change);
  return changes;
}

export function show(path: Path): string {
  return ["context", ...path.map(String)].join(".");
}

function assign(target: object, [path, ...values]: Change): void {
  const [key, [value]] = [path.at(-1), values];
  if (target instanceof Map || target instanceof Set) {
    if (values.length === 0) target.delete(key);
    else if (target instanceof Map) target.set(key, value);
    else target.add(key);
    return;
  }
  const name = String(key);
  const flags = Object.hasOwn(target, name)
    ? {}
    : { writable: true, enumerable: true, configurable: true };
  if (values.length === 0) Reflect.deleteProperty(target, name);
  else Object.defineProperty(target, name, { ...flags, value });
}

function membersOf(object: object): Map<unknown, unknown> {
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
  const texts = properties.map((property: PropertyDescriptor) => {
    try {
      return JSON.stringify(property.get?.call(object));
    } catch {
      return "";
    }
  });
  return texts.join();
}
