// A workspace's folder, which has the same path in each attempt and in forks, and its lock.
//
// The lock is a Unix socket, since Node.js has no `flock`: it accepts connections only while its
// process lives. Each contender listens on its own socket before it tries the others, so at most one wins.
import type { Server } from "node:net";
import { StepRefused, TaskDeferred } from "../errors.js";
import { hasCode, lstat, parentOf, remove, toRaw } from "./disk.js";
import { crypto, events, fs, net, os, process } from "./node.js";

const FORM = /^(\/(?!\.\.?\/)[^/]+)*\/devart-workspace-[\da-f]{12}$/;
// The limit of macOS. A longer path would be cut without an error.
const MAX_SOCKET_PATH_BYTES = 103;

const randomName = (bytes: number): string => crypto.randomBytes(bytes).toString("hex");
const newSocket = (path: string): string => `${path}.lock/${randomName(4)}`;
const fits = (path: string): boolean => Buffer.byteLength(newSocket(path)) <= MAX_SOCKET_PATH_BYTES;

export function newPath(): string {
  const pathIn = (parent: string) => `${fs.realpathSync(parent)}/devart-workspace-${randomName(6)}`;
  const path = pathIn(os.tmpdir());
  return fits(path) ? path : pathIn("/tmp");
}

export class Folder {
  /** The path as a raw string. */
  readonly root: string;
  /** A folder for archives in transit. */
  readonly scratch: string;
  readonly #lock: Server = net.createServer((connection) => connection.destroy()).unref();

  private constructor(readonly path: string) {
    this.root = toRaw(path);
    this.scratch = `${path}.tmp`;
  }

  /** Locks a folder and empties it. */
  static async open(path: string): Promise<Folder> {
    if (!FORM.test(path) || !fits(path)) {
      throw new StepRefused(`the task's workspace ${path} was not created by the TypeScript SDK: create a new task`);
    }
    const folder = new Folder(path);
    try {
      await folder.#acquire();
      await folder.#remove();
      for (const it of [path, folder.scratch]) fs.mkdirSync(it, 0o700);
      return folder;
    } catch (error) {
      folder.#lock.close();
      throw error;
    }
  }

  /** Returns the file system's time, whose ticks are longer than those of `Date.now()`. */
  now(): number {
    fs.utimesSync(this.scratch, new Date(), new Date());
    return fs.statSync(this.scratch).ctimeMs;
  }

  async close(): Promise<void> {
    try {
      await this.#remove();
    } finally {
      await events.once(this.#lock.close(), "close");
      // It is not empty if another attempt is taking the lock.
      await fs.promises.rmdir(`${this.path}.lock`).catch(() => undefined);
    }
  }

  async #acquire(): Promise<void> {
    const own = newSocket(this.path);
    const locks = parentOf(own);
    await fs.promises.mkdir(locks, { recursive: true, mode: 0o700 }).catch((error: unknown) => {
      throw new Error(`cannot create the workspace: ${String(error)}. Give all workers the same writable TMPDIR`);
    });
    for (const it of [locks, this.path, this.scratch]) checkOwner(it);
    const inUse = new TaskDeferred(`the workspace ${this.path} is in use by an earlier attempt or a fork`);
    await events.once(this.#lock.listen({ path: own, exclusive: true }), "listening").catch((error: unknown) => {
      // The last holder has just removed the folder. libuv reports that as EACCES.
      throw hasCode(error, "ENOENT", "EACCES") ? inUse : error;
    });
    for (const other of fs.readdirSync(locks).map((name) => `${locks}/${name}`)) {
      if (other === own) continue;
      if (await isListening(other)) throw inUse;
      fs.rmSync(other, { force: true });
    }
    if (!lstat(own)) throw inUse;
  }

  async #remove(): Promise<void> {
    await remove(this.root);
    await remove(toRaw(this.scratch));
  }
}

function checkOwner(path: string): void {
  const stats = lstat(path);
  if (!stats || (stats.isDirectory() && stats.uid === process.geteuid?.())) return;
  throw new Error(`the workspace needs ${path}, which is not a folder of this user: remove it`);
}

async function isListening(path: string): Promise<boolean> {
  const connection = net.connect(path);
  try {
    await events.once(connection, "connect");
    return true;
  } catch (error) {
    return !hasCode(error, "ECONNREFUSED", "ENOENT");
  } finally {
    connection.destroy();
  }
}
