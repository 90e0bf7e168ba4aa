// A stored change: a gzipped tar file with `manifest.json`, and then each new content as `blobs/SHA256`.
import { StepRefused } from "../errors.js";
import type { Change, State } from "./change.js";
import { contentOf, ignoreMissing, lstat, native, parentOf, toRaw, toText } from "./disk.js";
import { crypto, fs, stream, zlib } from "./node.js";
import { MAX_MEMBER_BYTES, type Member, readTar, whole, writeTar } from "./tar.js";
import type { Scan } from "./tree.js";

type StoredState = (State & { target_hex?: string }) | null;

interface Manifest {
  version: number;
  entries: { path: string; path_hex?: string; before: StoredState; after: StoredState }[];
  /** The excluded folders with dependencies that changed too. */
  excluded?: string[];
  heads?: Scan["heads"];
}

// A call waits for its save, so speed counts more than size.
const GZIP = { level: 1, chunkSize: 128 * 1024 };

/** A file no longer has the content that the scan saw. */
export class StillChanging extends Error {}

export const sizeOf = (state: State | null): number => (state?.type === "file" ? state.size : 0);

/** Writes an archive of at most `room` bytes to `file`. */
export async function pack(root: string, scan: Scan, file: string, room: number): Promise<void> {
  if (scan.changes.some((it) => sizeOf(it.after) > MAX_MEMBER_BYTES)) throw tooLarge(scan.changes);
  await stream.promises.pipeline(writeTar(membersOf(root, scan)), zlib.createGzip(GZIP), (chunks) =>
    write(file, chunks as AsyncIterable<Buffer>, (chunk) => {
      room -= chunk.length;
      if (room < 0) throw tooLarge(scan.changes);
    }),
  );
}

/** Writes an archive's contents into `folder`, named by their hashes, and returns its changes, oldest first. */
export async function unpack(source: AsyncIterable<Uint8Array>, folder: string): Promise<Scan> {
  let manifest: Manifest | undefined;
  await stream.promises.pipeline(source, zlib.createGunzip(GZIP), async (chunks) => {
    for await (const member of readTar(chunks as AsyncIterable<Buffer>)) {
      if (member.name !== "manifest.json") await extract(member, folder);
      else manifest = JSON.parse(String(await whole(member.content))) as Manifest;
    }
  });
  if (manifest?.version !== 1) throw new StepRefused("the workspace has an unknown format: upgrade the SDK");
  const changes = manifest.entries.map((it) => ({
    path: rawOf(it.path, it.path_hex),
    before: decoded(it.before),
    after: decoded(it.after),
  }));
  return { changes, dependencies: manifest.excluded?.map(toRaw) ?? [], heads: manifest.heads };
}

export function tooLarge(changes: Change[]): Error {
  const sizes = new Map<string, number>();
  for (const { path, after } of changes) {
    const folder = parentOf(path).split("/", 2).join("/") || path;
    sizes.set(folder, (sizes.get(folder) ?? 0) + sizeOf(after));
  }
  const largest = [...sizes].filter(([, size]) => size > 0).sort((a, b) => b[1] - a[1]);
  const names = largest.slice(0, 5).map(([path, size]) => `${toText(path)} (${(size / 2 ** 20).toFixed(1)} MiB)`);
  return new StepRefused(
    `the task's changes to its workspace are over the size limit. The largest new ones are in ${names.join(", ")}. ` +
      "Add them to the workspace's option exclude, or create them outside of tools and steps",
  );
}

function oldestFirst(root: string, changes: Change[]): Change[] {
  const modified = ({ path, after }: Change) => (after && lstat(native(`${root}/${path}`)))?.mtimeMs ?? 0;
  return changes.map((it) => ({ ...it, time: modified(it) })).sort((a, b) => a.time - b.time);
}

function* membersOf(root: string, { changes, dependencies, heads }: Scan): Generator<Member> {
  const entries = oldestFirst(root, changes).map(({ path, before, after }) => ({
    path: toText(path),
    path_hex: hexOf(path),
    before: encoded(before),
    after: encoded(after),
  }));
  const manifest: Manifest = { version: 1, entries, heads };
  if (dependencies.length > 0) manifest.excluded = dependencies.map(toText);
  const bytes = Buffer.from(JSON.stringify(manifest));
  yield { name: "manifest.json", size: bytes.length, content: [bytes] };
  const written = new Set<string>();
  for (const { path, after } of changes) {
    if (after?.type !== "file" || written.has(after.sha256)) continue;
    written.add(after.sha256);
    yield { name: `blobs/${after.sha256}`, size: after.size, content: verified(root, path, after) };
  }
}

async function* verified(root: string, path: string, file: State & { type: "file" }): AsyncGenerator<Buffer> {
  const hash = crypto.createHash("sha256");
  let size = 0;
  try {
    for await (const chunk of contentOf(`${root}/${path}`, file.size)) {
      hash.update(chunk);
      size += chunk.length;
      yield chunk;
    }
  } catch (error) {
    ignoreMissing(error);
  }
  if (size === file.size && hash.digest("hex") === file.sha256) return;
  throw new StillChanging(
    `${toText(path)} kept changing while the workspace was saved. Stop the process that writes it, ` +
      "or add it to the workspace's option exclude",
  );
}

async function extract({ name, content }: Member, folder: string): Promise<void> {
  const [hash, expected] = [crypto.createHash("sha256"), /^blobs\/([\da-f]{64})$/.exec(name)?.[1]];
  if (expected) await write(`${folder}/${expected}`, content, (chunk) => hash.update(chunk));
  if (hash.digest("hex") !== expected) throw new StepRefused(`an archive of the workspace is damaged at ${name}`);
}

async function write(path: string, content: Member["content"], inspect: (chunk: Buffer) => unknown): Promise<void> {
  const file = fs.openSync(path, "w");
  try {
    for await (const chunk of content) {
      inspect(chunk);
      fs.writeFileSync(file, chunk);
    }
  } finally {
    fs.closeSync(file);
  }
}

function hexOf(raw: string): string | undefined {
  return toRaw(toText(raw)) === raw ? undefined : Buffer.from(raw, "latin1").toString("hex");
}

function rawOf(text: string, hex: string | undefined): string {
  return hex ? Buffer.from(hex, "hex").toString("latin1") : toRaw(text);
}

function encoded(state: State | null): StoredState {
  if (state?.type !== "link") return state;
  return { type: "link", target: toText(state.target), target_hex: hexOf(state.target) };
}

function decoded(state: StoredState): State | null {
  return state?.type === "link" ? { type: "link", target: rawOf(state.target, state.target_hex) } : state;
}
