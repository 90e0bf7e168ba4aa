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

export function hasNode(): boolean {
  return "process" in globalThis && "getBuiltinModule" in globalThis.process;
}

export function loadNode(): void {
  process = globalThis.process;
  childProcess = process.getBuiltinModule("node:child_process");
  crypto = process.getBuiltinModule("node:crypto");
  events = process.getBuiltinModule("node:events");
  fs = process.getBuiltinModule("node:fs");
  net = process.getBuiltinModule("node:net");
  os = process.getBuiltinModule("node:os");
  stream = process.getBuiltinModule("node:stream");
  timers = process.getBuiltinModule("node:timers/promises");
  zlib = process.getBuiltinModule("node:zlib");
}
