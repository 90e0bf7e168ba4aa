// Node's modules. They are loaded when a workspace is first opened, and bundlers do not see their
// names, so the rest of the SDK still builds and runs where there is no file system.
export let childProcess: typeof import("node:child_process");
export let crypto: typeof import("node:crypto");
export let events: typeof import("node:events");
export let fs: typeof import("node:fs");
export let net: typeof import("node:net");
export let os: typeof import("node:os");
export let process: NodeJS.Process;
export let stream: typeof import("node:stream");
export let timers: typeof import("node:timers/promises");
export let zlib: typeof import("node:zlib");

const host = globalThis as { process?: { getBuiltinModule?: (id: string) => unknown } };

async function load<Module>(id: string): Promise<Module> {
  // Node.js has had `getBuiltinModule` since 20.16.
  const module = host.process?.getBuiltinModule?.(id);
  return (module ?? (await import(/* webpackIgnore: true */ /* @vite-ignore */ id))) as Module;
}

export async function loadNode(): Promise<void> {
  childProcess = await load("node:child_process");
  crypto = await load("node:crypto");
  events = await load("node:events");
  fs = await load("node:fs");
  net = await load("node:net");
  os = await load("node:os");
  process = await load("node:process");
  stream = await load("node:stream");
  timers = await load("node:timers/promises");
  zlib = await load("node:zlib");
}
