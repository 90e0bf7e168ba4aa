// Values that JSON alone would change: their JSON form, and the types that restore them.
import { storable } from "./json.js";

export type Class = abstract new (...parameters: never[]) => object;
export type Path = readonly unknown[];

export interface Packed {
  json: unknown;
  /** The type of each part that is not plain JSON, by its position. */
  types: Record<string, string>;
}

const SCALARS: Record<string, (json: string) => unknown> = {
  undefined: () => undefined,
  number: Number,
  bigint: BigInt,
  Date: (json) => new Date(json),
  URL: (json) => new URL(json),
  Buffer: (json) => Buffer.from(json, "base64"),
  Uint8Array: fromBase64,
  ArrayBuffer: (json) => fromBase64(json).buffer,
};
const SYMBOL = "@@";

/** Validates the option `classes`. */
export function restoredClasses(value: unknown = []): readonly Class[] {
  if (Array.isArray(value) && value.every((it): it is Class => typeof it === "function")) {
    if (new Set(value.map((it) => it.name)).size === new Set(value).size) return value;
  }
  throw new TypeError("classes must be an array of classes with different names");
}

/** Like `packExactly`, but plain data takes the JSON form in which a model reads it. */
export function packForModel(root: unknown, classes: readonly Class[]): Packed {
  return pack(root, classes, false);
}

/**
 * Throws a `TypeError` for a value that `unpack` could not restore.
 *
 * @param existing the objects of a context, which are stored as references. With it, so is each
 *   repetition of another object.
 */
export function packExactly(root: unknown, classes: readonly Class[], existing?: Map<object, Path>): Packed {
  return pack(root, classes, true, existing);
}

function pack(root: unknown, classes: readonly Class[], isExact: boolean, existing?: Map<object, Path>): Packed {
  const types: Packed["types"] = {};
  const packed = new Map<object, string>();
  const ancestors = new Set<object>();

  function typed(at: string, type: string, json: unknown): unknown {
    types[at] = type;
    return json;
  }

  function visit(value: unknown, at: string, exact: boolean): unknown {
    if (typeof value === "string") return exact ? value : storable(value);
    if (typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value))) {
      return typed(at, typeof value, String(value));
    }
    if (typeof value === "function" || typeof value === "symbol") {
      if (exact || !at) throw new TypeError(`a ${typeof value} cannot be stored`);
      return undefined;
    }
    if (value === undefined && exact) return typed(at, "undefined", null);
    if (!isObject(value)) return value;
    if (existing?.has(value)) return typed(at, "existing", existing.get(value));
    if (existing && packed.has(value)) return typed(at, "same", packed.get(value));
    if (ancestors.has(value)) throw new TypeError("a circular structure cannot be stored");
    ancestors.add(value);
    const json = visitObject(value, at, exact);
    ancestors.delete(value);
    packed.set(value, at);
    return json;
  }

  function visitObject(value: object, at: string, exact: boolean): unknown {
    const name = className(value);
    const members = (source: object, areExact: boolean) =>
      mapMembers(source, at, (item, position) => visit(item, position, areExact));
    if (classes.some((it) => it.prototype === Object.getPrototypeOf(value))) {
      return typed(at, `class ${name}`, members(fieldsOf(value), true));
    }
    if (value instanceof Uint8Array || value instanceof ArrayBuffer) {
      return typed(at, name in SCALARS ? name : "Uint8Array", toBase64(new Uint8Array(value)));
    }
    if ((value instanceof Map || value instanceof Set) && ["Map", "Set"].includes(name)) {
      return typed(at, name, members([...value], true));
    }
    if (exact && (value instanceof Date || value instanceof URL) && name in SCALARS) {
      return typed(at, name, value instanceof URL ? value.href : value.toISOString());
    }
    // A subclass would come back as a plain array. In a context it only holds the replayed items.
    if (isExact && !existing && Array.isArray(value) && name !== "Array") {
      throw new TypeError(`an instance of ${name} cannot be stored: copy its items, as in [...rows]`);
    }
    if (!Array.isArray(value) && name !== "Object" && (exact || !isData(value))) {
      throw new TypeError(`an instance of ${name} is not in the option classes`);
    }
    return !exact && hasJsonForm(value) ? visit(value.toJSON(), at, false) : members(value, exact);
  }

  return { json: visit(root, "", isExact) ?? null, types };
}

/** Restores a packed value. `find` returns the object at a path of the context. */
export function unpack(
  { json, types }: Packed,
  classes: readonly Class[],
  find?: (path: Path) => object,
): unknown {
  const restored = new Map<unknown, unknown>();

  function restore(type: string, value: unknown): unknown {
    if (type === "existing") return find?.(value as Path);
    if (type === "same") return restored.get(value);
    if (type === "Map") return new Map(value as [unknown, unknown][]);
    if (type === "Set") return new Set(value as unknown[]);
    if (SCALARS[type]) return SCALARS[type](value as string);
    const found = classes.find((it) => `class ${it.name}` === type);
    if (!found) throw new TypeError(`${type} is not in the option classes`);
    const fields = Object.entries(value as object).map(([key, item]: [string, unknown]) => [
      key.startsWith(SYMBOL) ? Symbol.for(key.slice(SYMBOL.length)) : key,
      item,
    ]);
    return Object.setPrototypeOf(Object.fromEntries(fields), found.prototype as object);
  }

  function visit(item: unknown, at: string): unknown {
    const plain = isObject(item) ? mapMembers(item, at, visit) : item;
    const value = types[at] ? restore(types[at], plain) : plain;
    if (find) restored.set(at, value);
    return value;
  }

  return visit(json, "");
}

export function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Returns an instance's prototypes, without that of `Object`. */
export function prototypesOf(value: object): object[] {
  const parent = Object.getPrototypeOf(value) as object | null;
  return parent && Object.getPrototypeOf(parent) ? [parent, ...prototypesOf(parent)] : [];
}

/** Reflection cannot see private fields, so this reads the source of the classes. */
export function hasPrivateState(value: object): boolean {
  return prototypesOf(value).some((it) => /this\.#|\[native code\]/.test(String(it.constructor)));
}

function className(value: object): string {
  const [prototype] = prototypesOf(value);
  return prototype ? prototype.constructor.name || "an unnamed class" : "Object";
}

function hasJsonForm(value: object): value is { toJSON(): unknown } {
  return "toJSON" in value && typeof value.toJSON === "function";
}

/** Whether JSON has an instance's content. LangChain's results work only as instances. */
function isData(value: object): boolean {
  if ("lc_direct_tool_output" in value || "lg_name" in value) return false;
  return hasJsonForm(value) || (Object.keys(value).length > 0 && !("pipe" in value));
}

function fieldsOf(value: object): object {
  const keys = Reflect.ownKeys(value);
  if (hasPrivateState(value) || keys.some((it) => typeof it === "symbol" && !Symbol.keyFor(it))) {
    throw new TypeError(`an instance of ${className(value)} has private fields`);
  }
  const nameOf = (key: string | symbol) =>
    typeof key === "string" ? key : SYMBOL + String(key.description);
  return Object.fromEntries(keys.map((key) => [nameOf(key), Reflect.get(value, key)]));
}

function mapMembers(
  source: object,
  at: string,
  map: (item: unknown, at: string) => unknown,
): object {
  if (Array.isArray(source))
    return Array.from(source, (item, index) => map(item, `${at}/${index}`));
  return Object.fromEntries(
    Object.entries(source).map(([key, item]) => [key, map(item, `${at}/${JSON.stringify(key)}`)]),
  );
}

export function toBase64(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length; at += 8192) {
    text += String.fromCharCode(...bytes.subarray(at, at + 8192));
  }
  return btoa(text);
}

function fromBase64(encoded: string): Uint8Array {
  const text = atob(encoded);
  return new Uint8Array(text.length).map((_, at) => text.charCodeAt(at));
}
