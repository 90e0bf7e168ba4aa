// Reads and removes files. A name need not be UTF-8, so paths and the targets of links are "raw"
// strings, with one character for each byte.
import type { Stats } from "node:fs";
import type { State } from "./change.js";
import { isConfig, redact } from "./credentials.js";
import { crypto, fs, timers } from "./node.js";

const CHUNK_BYTES = 64 * 1024;
const MAX_BLOCKING_MS = 20;
const MAY_BE_MISSING = { throwIfNoEntry: false } as const;
let yieldedAt = 0;

export const toRaw = (text: string): string => Buffer.from(text).toString("latin1");
export const toText = (raw: string): string => Buffer.from(raw, "latin1").toString();
export const parentOf = (path: string): string => path.slice(0, Math.max(path.lastIndexOf("/"), 0));
export const hashOf = (text: string): string => crypto.createHash("sha256").update(text).digest("hex");

/** Returns a raw path in the form that `fs` takes. */
export function native(raw: string): string | Buffer {
  return /[\x80-\xff]/.test(raw) ? Buffer.from(raw, "latin1") : raw;
}

/** Lets heartbeats run. The file system is used synchronously, which is several times faster. */
export async function yieldIfDue(): Promise<void> {
  if (performance.now() - yieldedAt < MAX_BLOCKING_MS) return;
  await timers.setImmediate();
  yieldedAt = performance.now();
}

export function hasCode(error: unknown, ...codes: string[]): boolean {
  return codes.includes((error as { code?: string } | undefined)?.code ?? "");
}

/** Returns null if the error says that a file is gone, and throws it otherwise. */
export function ignoreMissing(error: unknown): null {
  if (hasCode(error, "ENOENT", "ENOTDIR")) return null;
  throw error;
}

export function lstat(path: string | Buffer): Stats | null {
  try {
    return fs.lstatSync(path, MAY_BE_MISSING) ?? null;
  } catch (error) {
    return ignoreMissing(error);
  }
}

export function namesIn(folder: string): string[] {
  try {
    return fs.readdirSync(native(folder), "latin1").sort();
  } catch (error) {
    ignoreMissing(error);
    return [];
  }
}

/** Reads a file up to a size. */
export async function* chunksOf(path: string, size: number): AsyncGenerator<Buffer> {
  const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = fs.constants;
  const file = fs.openSync(native(path), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    for (let left = size; left > 0; ) {
      const chunk = Buffer.allocUnsafe(Math.min(left, CHUNK_BYTES));
      const count = fs.readSync(file, chunk);
      if (count === 0) return;
      left -= count;
      yield chunk.subarray(0, count);
      await yieldIfDue();
    }
  } finally {
    fs.closeSync(file);
  }
}

/** Reads the content of a file that is recorded. */
export async function* contentOf(path: string, size: number): AsyncGenerator<Buffer> {
  if (!isConfig(path)) {
    yield* chunksOf(path, size);
    return;
  }
  let config = "";
  for await (const chunk of chunksOf(path, Infinity)) config += chunk.toString("latin1");
  yield Buffer.from(redact(config), "latin1");
}

/** Returns null for a missing file, a socket or a pipe. */
export async function readState(path: string, stats = lstat(native(path))): Promise<State | null> {
  if (!stats) return null;
  const mode = stats.mode & 0o777;
  if (stats.isDirectory()) return { type: "dir", mode };
  try {
    if (stats.isSymbolicLink()) return { type: "link", target: fs.readlinkSync(native(path), "latin1") };
    if (!stats.isFile()) return null;
    const hash = crypto.createHash("sha256");
    let size = 0;
    for await (const chunk of contentOf(path, stats.size)) {
      hash.update(chunk);
      size += chunk.length;
    }
    return { type: "file", mode, size, sha256: hash.digest("hex") };
  } catch (error) {
    return ignoreMissing(error);
  }
}

/** Removes a file or a whole folder, also a read-only one. It follows no links. */
export async function remove(path: string): Promise<void> {
  const stats = lstat(native(path));
  if (!stats) return;
  if (!stats.isDirectory()) {
    fs.unlinkSync(native(path));
    return;
  }
  if (~stats.mode & 0o700) fs.chmodSync(native(path), 0o700);
  for (const name of namesIn(path)) await remove(`${path}/${name}`);
  fs.rmdirSync(native(path));
  await yieldIfDue();
}
