// The object whose method a tool is called as. Its changes are recorded and replayed like those of
// a context. Unlike a context it may hold clients and caches, outlive an attempt, and serve several
// tasks at once.
import { hasMethod, isLibraryObject } from "./context-data.js";
import { isCredentialName } from "./credential-names.js";
import { unwatched } from "./members.js";
import type { Filter } from "./snapshot.js";
import { type Class, isObject, type Path, prototypesOf } from "./values.js";

const MAX_ITEMS = 10_000;
const MAX_REMEMBERED_PATCHES = 10_000;
// A cache, or the schema in a framework's definition of a tool, which fills itself when it is used.
const SELF_FILLING = /cache|schema$|^parameters$/i;
const POOL_METHODS = ["destroy", "acquire"];

const receivers = new WeakMap<object, Receiver>();

/** Returns the receiver of a call, if the tool's code can use it. A bound function hides its code. */
export function receiverOf(self: unknown, work: (...args: never[]) => unknown): Receiver | undefined {
  if (!isObject(self) || unwatched.has(self) || !/\bthis\b|\[native code\]/.test(String(work))) return undefined;
  // LangChain and Mastra call a tool as a method of their own object.
  if ("lc_namespace" in self || "mastra" in self) return undefined;
  const receiver = receivers.get(self) ?? new Receiver({ this: self });
  receivers.set(self, receiver);
  return receiver;
}

/** Leaves out the members of a receiver that are not a task's data. */
export function dataFilter(volatile: ReadonlySet<string>, classes: readonly Class[]): Filter {
  function hasOtherName(path: Path, holder: object): boolean {
    const key = path.at(-1);
    if (typeof key !== "string" || holder instanceof Map || holder instanceof Set) return false;
    const names = [key, ...[path, path.slice(1)].map((it) => it.map(nameOf).join("."))];
    return names.some((it) => volatile.has(it)) || SELF_FILLING.test(key) || isCredentialName(key);
  }

  function isClient(value: unknown): boolean {
    if (!isObject(value)) return typeof value === "function";
    const [prototype] = prototypesOf(value);
    if (!prototype || classes.some((it) => it.prototype === prototype) || hasMethod(value, ["toJSON"])) return false;
    return unwatched.has(value) || isLibraryObject(value) || hasMethod(value, POOL_METHODS);
  }

  return {
    enters: (path, holder, value) =>
      !hasOtherName(path, holder) && (path.length === 1 || (!isClient(value) && sizeOf(value) <= MAX_ITEMS)),
    // A list without one of its changes would have a hole.
    keeps: (path, holder, value) => Array.isArray(holder) || !(hasOtherName(path, holder) || isClient(value)),
  };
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

  constructor(readonly root: { this: object }) {}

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
