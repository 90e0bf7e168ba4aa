// The object whose method a tool is called as. Its changes are recorded and replayed like those of
// a context. Unlike a context it may hold clients and caches, outlive an attempt, and serve several
// tasks at once.
import { hasMethod, isLibraryObject } from "./context-data.js";
import { isCredentialName } from "./credential-names.js";
import { membersOf, unwatched } from "./members.js";
import type { Filter } from "./snapshot.js";
import { type Class, hasPrivateState, isObject, type Path, prototypesOf } from "./values.js";

const MAX_ITEMS = 10_000;
const MAX_REMEMBERED_PATCHES = 10_000;
// A cache, or the schema in a framework's definition of a tool, which fills itself when it is used.
const SELF_FILLING = /cache|schema$|^parameters$/i;
const POOL_METHODS = ["destroy", "acquire"];

const receivers = new WeakMap<object, Receiver>();

/** Returns the receiver of a call, if the tool's code can use it. A bound function hides its code. */
export function receiverOf(self: unknown, work: (...args: never[]) => unknown): Receiver | undefined {
  if (!isObject(self) || unwatched.has(self) || !/\bthis\b|\[native code\]/.test(String(work))) return undefined;
  if (isFrameworks(self)) return undefined;
  const receiver = receivers.get(self) ?? new Receiver({ this: self });
  receivers.set(self, receiver);
  return receiver;
}

/** LangChain and Mastra call a tool as a method of their own object. */
export function isFrameworks(self: object): boolean {
  return "lc_namespace" in self || "mastra" in self;
}

/** Returns whether a field's name says that its changes are not replayed. */
export function isLeftOut(field: string): boolean {
  return SELF_FILLING.test(field) || isCredentialName(field);
}

/** Leaves out the members of a receiver that are not a task's data. */
export function dataFilter(volatile: ReadonlySet<string>, classes: readonly Class[]): Filter {
  function hasOtherName(path: Path, holder: object): boolean {
    const key = path.at(-1);
    if (typeof key !== "string" || holder instanceof Map || holder instanceof Set) return false;
    const names = [key, ...[path, path.slice(1)].map((it) => it.map(nameOf).join("."))];
    return names.some((it) => volatile.has(it)) || isLeftOut(key);
  }

  function looksLikeClient(value: object): boolean {
    const [prototype] = prototypesOf(value);
    if (!prototype || classes.some((it) => it.prototype === prototype) || hasMethod(value, ["toJSON"])) return false;
    return unwatched.has(value) || isLibraryObject(value) || hasMethod(value, POOL_METHODS);
  }

  /** A method's name is not enough: an instance with a collection and nothing but data is no client. */
  function isClient(value: unknown): boolean {
    if (!isObject(value)) return typeof value === "function";
    if (!looksLikeClient(value)) return false;
    if (![...membersOf(value).values()].some(isCollection)) return true;
    const parts = new Set<unknown>([value]);
    for (const part of parts) {
      if (typeof part === "function" || parts.size > MAX_ITEMS) return true;
      if (!isObject(part) || part instanceof Date || ArrayBuffer.isView(part)) continue;
      if (!isCollection(part) && (hasPrivateState(part) || (part !== value && looksLikeClient(part)))) return true;
      for (const item of membersOf(part).values()) parts.add(item);
    }
    return false;
  }

  // An empty pool looks like data until a call has put a connection into it.
  const doubtful: [Path, object][] = [];
  const isInPool = (path: Path) =>
    doubtful.some(([start, it]) => start.every((key, at) => key === path[at]) && isClient(it));

  return {
    enters(path, holder, value) {
      if (hasOtherName(path, holder)) return false;
      if (path.length === 1) return true;
      if (isClient(value) || sizeOf(value) > MAX_ITEMS) return false;
      if (looksLikeClient(value)) doubtful.push([path, value]);
      return true;
    },
    // A list without one of its changes would have a hole.
    keeps: (path, holder, value) =>
      !isInPool(path) && (Array.isArray(holder) || !(hasOtherName(path, holder) || isClient(value))),
  };
}

function isCollection(value: unknown): boolean {
  return [Array, Map, Set].some((it) => value instanceof it);
}

function sizeOf(value: object): number {
  if (Array.isArray(value)) return value.length;
  if (ArrayBuffer.isView(value)) return value.byteLength;
  return value instanceof Map || value instanceof Set ? value.size : 0;
}

function nameOf(key: unknown): string {
  return isObject(key) ? "" : String(key);
}

/** What this process knows about one receiver, across tasks and attempts. */
export class Receiver {
  /** The attempts that have a running call, and whether another one has used the object meanwhile. */
  readonly #users = new Map<object, boolean>();
  /** By the id of each patch that the object got, whether it still has that patch's changes. */
  readonly #patches = new Map<string, () => boolean>();
  #firstTask: string | undefined;
  #servesSeveralTasks = false;

  constructor(readonly root: { this: object }) {}

  get servesSeveralTasks(): boolean {
    return this.#servesSeveralTasks;
  }

  noteTask(id: string): void {
    this.#firstTask ??= id;
    this.#servesSeveralTasks ||= id !== this.#firstTask;
  }

  /** Notes that an attempt has used the object, and whether it goes on doing so. */
  use(attempt: object, isRunning: boolean): void {
    this.#users.delete(attempt);
    for (const other of this.#users.keys()) this.#users.set(other, true);
    if (isRunning) this.#users.set(attempt, this.#users.size > 0);
  }

  /** Returns whether the changes since an attempt's last `use` may be another task's. */
  isShared(attempt: object): boolean {
    return this.#users.get(attempt) === true;
  }

  remember(id: string, isKept: () => boolean): void {
    this.#patches.set(id, isKept);
    const [oldest = id] = this.#patches.keys();
    if (this.#patches.size > MAX_REMEMBERED_PATCHES) this.#patches.delete(oldest);
  }

  has(id: string): boolean {
    return this.#patches.get(id)?.() ?? false;
  }
}
