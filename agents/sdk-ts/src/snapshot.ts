// Finds what changed in an object graph, and makes the same changes to another.
import { type Members, membersOf, objectAt, show } from "./members.js";
import { type Class, isObject, packExactly, type Packed, type Path, unpack } from "./values.js";

/** The path of a member and its new value. Without a value, the member was deleted. */
export type Change = [path: Path, value?: unknown];

/** Limits a snapshot. `holder` is the object that has the member at `path`. */
export interface Filter {
  /** Whether changes inside the member are looked for. */
  enters(path: Path, holder: object, value: object): boolean;
  /** Whether it is a change if the member gets or loses this value. */
  keeps(path: Path, holder: object, value: unknown): boolean;
}

export class Snapshot {
  readonly #paths = new Map<object, Path>();
  readonly #members = new Map<object, Members>();

  constructor(
    readonly root: object,
    private readonly filter?: Filter,
  ) {
    this.#paths.set(root, []);
    for (const [object, path] of this.#paths) {
      const members = membersOf(object);
      this.#members.set(object, members);
      for (const [key, item] of members) {
        if (!isObject(item) || this.#paths.has(item) || filter?.enters([...path, key], object, item) === false) continue;
        this.#paths.set(item, [...path, key]);
      }
    }
  }

  /** Returns an object's members as they were when the snapshot was taken. */
  readonly membersOf = (object: object): Members => this.#members.get(object) ?? membersOf(object);

  /** Returns the value that a member had when the snapshot was taken. */
  valueAt(path: Path): unknown {
    return path.reduce<unknown>((object, key) => this.membersOf(object as object).get(key), this.root);
  }

  /** Returns the changes since the snapshot was taken. */
  changes(): Change[] {
    const changes: Change[] = [];
    for (const [object, before] of this.#members) {
      const [path, after] = [this.#paths.get(object) ?? [], membersOf(object)];
      const add = (...change: Change) => {
        const values = [before, after].map((it) => it.get(change[0].at(-1)));
        if (values.every((it) => this.filter?.keeps(change[0], object, it) ?? true)) changes.push(change);
      };
      for (const key of before.keys()) if (!after.has(key)) add([...path, key]);
      for (const [key, item] of after) {
        if (!before.has(key) || !Object.is(before.get(key), item)) add([...path, key], item);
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
    return packExactly(changes, classes, this.#paths);
  }
}

/** Applies those of the packed changes that are `due`, by position. The default is all. */
export function applyChanges(
  root: object,
  packed: Packed,
  classes: readonly Class[],
  due?: boolean[],
): void {
  if (due?.includes(true) === false) return;
  const find = (path: Path) => objectAt(root, path);
  const changes = (unpack(packed, classes, find) as Change[]).filter((_, at) => due?.[at] ?? true);
  // All paths refer to the state before the first change.
  const targets = changes.map((change) => [find(change[0].slice(0, -1)), change] as const);
  for (const [target, change] of targets) assign(target, change);
}

export function changedPaths({ json }: Packed): Path[] {
  return (json as Change[]).map(([path]) => path);
}

/** Returns the paths of the context's objects that packed changes put in another place. */
export function existingPaths(packed: Packed, classes: readonly Class[]): Path[] {
  const paths: Path[] = [];
  if (!Object.values(packed.types).includes("existing")) return paths;
  unpack(packed, classes, (path) => {
    paths.push(path);
    return {};
  });
  return paths;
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
