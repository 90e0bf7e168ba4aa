// The current task, which follows a handler through promises and callbacks.
import type { AsyncLocalStorage } from "node:async_hooks";
import type { Lease } from "./lease.js";
import type { Work } from "./parallel.js";

interface Context {
  lease: Lease;
  /** The steps and tool calls that the running code is part of. */
  enclosing: readonly Work[];
  /** Whether the running code is a workspace's `setup`. */
  isSetup?: true;
  /** Functions to call when that setup has returned. */
  afterSetup?: (() => Promise<void>)[];
}

let storage: AsyncLocalStorage<Context> | undefined;

/** A runtime without `AsyncLocalStorage` has no current task, and must pass tasks explicitly. */
export async function loadContext(): Promise<void> {
  const hooks = await import("node:async_hooks").catch(() => undefined);
  storage ??= hooks && new hooks.AsyncLocalStorage();
}

export function currentContext(): Context | undefined {
  return storage?.getStore();
}

export function withContext<T>(context: Context, work: () => T): T {
  return storage ? storage.run(context, work) : work();
}
