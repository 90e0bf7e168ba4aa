// Repeats a stored change. Nothing outside the folder is read or written, also not through a link.
import { StepRefused } from "../errors.js";
import { type Change, identity, type State } from "./change.js";
import { isConfig, PLACEHOLDER, refill } from "./credentials.js";
import { lstat, namesIn, native, parentOf, readState, remove, toText, yieldIfDue } from "./disk.js";
import type { Exclusions } from "./exclusions.js";
import { type Bases, isChecked, isInGit, isObject, movedHead } from "./git.js";
import { fs } from "./node.js";

// `utimes` may round down by a microsecond.
const TICK_SECONDS = 2e-6;

export class Restore {
  /** The git configurations that lack a credential after `apply`. */
  readonly redacted: string[] = [];
  readonly #byPath: Change[];
  /** The modes that folders get at the end. Until then they must be writable. */
  readonly #modes = new Map<string, number>();

  /** `changes` has the oldest file first, and the folder `blobs` has their contents. */
  constructor(
    private readonly root: string,
    private readonly changes: Change[],
    private readonly blobs: string,
    private readonly heads: Bases = {},
  ) {
    this.#byPath = changes.toSorted((a, b) => (a.path < b.path ? -1 : 1));
    const contents = new Set(fs.readdirSync(blobs));
    for (const { path, after } of changes) {
      const isOutside = path.split("/").some((name) => ["", ".", ".."].includes(name));
      if (isOutside || (after?.type === "file" && !contents.has(after.sha256))) {
        throw new StepRefused(`an archive of the workspace is damaged at ${toText(path)}`);
      }
    }
  }

  /** Returns whether all files are as the change found them, and one that is not as it left it either. */
  async compare(exclusions: Exclusions): Promise<{ isAsFound: boolean; conflict?: string }> {
    const listed = new Set(this.changes.map((it) => it.path));
    let isAsFound = true;
    for (const { path, before, after } of this.#byPath.filter((it) => isChecked(it.path))) {
      const now = identity(this.#isFolder(parentOf(path)) ? await readState(`${this.root}/${path}`) : null);
      isAsFound &&= now === identity(before);
      if (now === identity(after)) continue;
      if (now !== identity(before)) return { isAsFound, conflict: path };
      // Removing a folder must not remove a file that the change did not know.
      const unknown = (now === "dir" ? namesIn(`${this.root}/${path}`) : [])
        .map((name) => `${path}/${name}`)
        .find((it) => !listed.has(it) && this.#isRecorded(it, exclusions));
      if (unknown) return { isAsFound: false, conflict: unknown };
    }
    const conflict = await movedHead(this.root, this.heads);
    return { isAsFound: isAsFound && !conflict, conflict };
  }

  async apply(): Promise<void> {
    for (const { path, after } of this.#byPath.toReversed()) {
      if (!after) await this.#delete(path);
      await yieldIfDue();
    }
    for (const { path, after } of this.#byPath) {
      if (after) await this.#create(path, after);
      await yieldIfDue();
    }
    await this.#orderTimes();
    for (const [path, mode] of [...this.#modes].sort(([a], [b]) => b.length - a.length)) {
      if (this.#isFolder(path)) fs.chmodSync(this.#at(path), mode & 0o777);
    }
  }

  /** The order of the files' times tells `make` what is out of date. */
  async #orderTimes(): Promise<void> {
    let time = 0;
    for (const { path, after } of this.changes) {
      if (after?.type !== "file" || isInGit(path)) continue;
      time = Math.max(time + TICK_SECONDS, Date.now() / 1000);
      fs.lutimesSync(this.#at(path), time, time);
      await yieldIfDue();
    }
  }

  async #delete(path: string): Promise<void> {
    if (isObject(path) || !this.#isFolder(parentOf(path))) return;
    // This clone may have other objects or refs there.
    if (isInGit(parentOf(path)) && this.#isFolder(path) && namesIn(`${this.root}/${path}`).length > 0) return;
    this.#prepare(parentOf(path));
    await remove(`${this.root}/${path}`);
  }

  async #create(path: string, state: State): Promise<void> {
    this.#prepare(parentOf(path));
    const [location, stats] = [this.#at(path), lstat(this.#at(path))];
    if (stats && isObject(path)) return;
    if (state.type === "dir") this.#modes.set(path, state.mode);
    if (state.type === "dir" && stats?.isDirectory()) return;
    if (state.type === "file") return this.#write(path, state);
    await remove(`${this.root}/${path}`);
    if (state.type === "dir") fs.mkdirSync(location);
    else fs.symlinkSync(native(state.target), location);
  }

  async #write(path: string, { sha256, mode }: State & { type: "file" }): Promise<void> {
    const location = this.#at(path);
    let blob = `${this.blobs}/${sha256}`;
    if (isConfig(path)) {
      const current = lstat(location)?.isFile() ? fs.readFileSync(location, "latin1") : "";
      const config = refill(fs.readFileSync(blob, "latin1"), current);
      if (config.includes(PLACEHOLDER)) this.redacted.push(path);
      blob = `${this.blobs}/config`;
      fs.writeFileSync(blob, config, "latin1");
    }
    // Writing in place would also change the file's other hard links.
    await remove(`${this.root}/${path}`);
    await fs.promises.copyFile(blob, location, fs.constants.COPYFILE_EXCL);
    fs.chmodSync(location, mode & 0o777);
  }

  /** Makes a path a writable folder that no link leads to, or throws. */
  #prepare(folder: string): void {
    if (folder) this.#prepare(parentOf(folder));
    const stats = lstat(this.#at(folder));
    if (!stats) fs.mkdirSync(this.#at(folder));
    else if (!stats.isDirectory()) {
      throw new StepRefused(`the workspace cannot be restored: ${toText(folder)} is not a folder in this attempt`);
    } else if (~stats.mode & 0o700) {
      if (!this.#modes.has(folder)) this.#modes.set(folder, stats.mode);
      fs.chmodSync(this.#at(folder), 0o700);
    }
  }

  #isRecorded(path: string, exclusions: Exclusions): boolean {
    const stats = lstat(this.#at(path));
    return !!stats && !stats.isSocket() && !stats.isFIFO() && !exclusions.has(this.root, path, stats.isDirectory());
  }

  #isFolder(path: string): boolean {
    return !path || (this.#isFolder(parentOf(path)) && !!lstat(this.#at(path))?.isDirectory());
  }

  #at(path: string): string | Buffer {
    return native(`${this.root}/${path}`);
  }
}
