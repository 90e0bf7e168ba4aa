// The last seen state of a folder. A scan reads only what has changed since, going by `lstat`.
import type { Stats } from "node:fs";
import { type Change, identity, type State } from "./change.js";
import { hashOf, lstat, namesIn, native, readState, toText, yieldIfDue } from "./disk.js";
import { type Exclusions, fingerprint } from "./exclusions.js";
import { type Bases, headOf, isInGit, trackedIn } from "./git.js";

class Entry {
  state: State | null = null;
  /** A folder's entries, sorted by name, with `.git` first. */
  children: Entry[] | undefined;
  /** A folder's digest, until something in it changes. */
  digest: string | undefined;
  repository: Repository | undefined;
  inode = NaN;
  size = NaN;
  modified = NaN;
  changed = NaN;

  constructor(
    readonly name: string,
    readonly path: string,
    readonly location: string | Buffer,
    readonly mayBeExcluded: boolean,
  ) {}

  matches({ ctimeMs, mtimeMs, size, ino }: Stats): boolean {
    return ctimeMs === this.changed && mtimeMs === this.modified && size === this.size && ino === this.inode;
  }

  remember(stats: Stats | null, scanTime: number): void {
    // A second edit within the same tick of the clock would leave the times as they are.
    this.changed = stats && stats.ctimeMs < scanTime ? stats.ctimeMs : NaN;
    if (stats) [this.inode, this.size, this.modified] = [stats.ino, stats.size, stats.mtimeMs];
  }
}

interface Repository {
  path: string;
  head: string;
  /** The excluded paths that git tracks. */
  tracked?: Set<string>;
}

export interface Scan {
  changes: Change[];
  /** The excluded folders with dependencies that have changed. */
  dependencies: string[];
  heads?: Bases;
}

export class Tree {
  readonly #top: Entry;
  #fingerprints = new Map<string, string>();
  #changes: Change[] = [];
  #gitChanged = false;
  #time = 0;
  /** By the path of each `.git/HEAD`, its commit. */
  heads = new Map<string, string>();

  /** `clock` returns the time of the folder's file system. */
  constructor(
    private readonly root: string,
    private readonly exclusions: Exclusions,
    private readonly clock: () => number,
  ) {
    this.#top = new Entry("", "", native(root), false);
  }

  /** Returns the changes since the last scan. */
  async scan(): Promise<Scan> {
    const earlier = this.#fingerprints;
    [this.#changes, this.#gitChanged, this.#time] = [[], false, this.clock()];
    [this.#fingerprints, this.heads] = [new Map<string, string>(), new Map<string, string>()];
    const stats = lstat(this.#top.location);
    if (!stats?.isDirectory()) throw new Error(`the workspace ${toText(this.root)} was removed`);
    await this.#visit(this.#top, stats, undefined);
    const dependencies = [...new Set([...earlier.keys(), ...this.#fingerprints.keys()])].filter(
      (path) => earlier.get(path) !== this.#fingerprints.get(path),
    );
    return { changes: this.#changes, dependencies };
  }

  /** Returns a digest of all files. Of `.git`, it covers only the commit of HEAD. */
  digest(): string {
    return digestOf(this.#top);
  }

  /** Returns the digest of each top-level file and `folder/`. */
  summary(): [string, string][] {
    return visible(this.#top).map((it) => [it.children ? `${it.name}/` : it.name, digestOf(it)]);
  }

  async #visit(entry: Entry, stats: Stats | null, repository: Repository | undefined): Promise<void> {
    if (stats && entry.mayBeExcluded && (await this.#isLeftOut(entry, stats, repository))) stats = null;
    if (!stats || !entry.matches(stats)) {
      this.#set(entry, await readState(`${this.root}/${entry.path}`, stats));
      entry.remember(stats, this.#time);
      if (entry.state?.type === "dir") this.#list(entry);
    }
    if (entry.children) await this.#visitChildren(entry, entry.children, repository);
  }

  async #visitChildren(folder: Entry, children: Entry[], repository: Repository | undefined): Promise<void> {
    const count = this.#changes.length;
    for (const child of children) {
      const stats = lstat(child.location);
      if (!stats || child.children || child.mayBeExcluded || !child.matches(stats)) {
        await this.#visit(child, stats, repository);
      }
      if (child.name !== ".git") continue;
      // The HEAD and the index of a submodule are in the `.git` of an enclosing folder.
      this.#gitChanged ||= this.#changes.length > count;
      repository = await this.#repositoryIn(folder);
    }
    if (this.#changes.length > count || this.#gitChanged) folder.digest = undefined;
    await yieldIfDue();
  }

  async #repositoryIn(folder: Entry): Promise<Repository> {
    const path = folder.path && `${folder.path}/`;
    if (this.#gitChanged || !folder.repository) {
      folder.repository = { path, head: await headOf(`${this.root}/${path}`) };
    }
    this.heads.set(`${path}.git/HEAD`, folder.repository.head);
    return folder.repository;
  }

  async #isLeftOut({ path }: Entry, stats: Stats, repository: Repository | undefined): Promise<boolean> {
    const { exclusions, root } = this;
    if (!exclusions.has(root, path, stats.isDirectory())) return false;
    if (repository) {
      repository.tracked ??= await trackedIn(`${root}/${repository.path}`, repository.path, (it) =>
        exclusions.mayHave(it),
      );
    }
    const isTracked = repository?.tracked?.has(path) ?? false;
    if (stats.isDirectory() && exclusions.holdsDependencies(root, path)) {
      this.#fingerprints.set(path, `${String(isTracked)} ${fingerprint(`${root}/${path}`)}`);
    }
    return !isTracked;
  }

  #list(folder: Entry): void {
    const earlier = new Map(folder.children?.map((it) => [it.name, it]));
    const inGit = isInGit(folder.path);
    const names = namesIn(`${this.root}/${folder.path}`)
      .filter((name) => !(inGit && name.endsWith(".lock")))
      .sort((a, b) => Number(b === ".git") - Number(a === ".git"));
    folder.children = names.map((name) => earlier.get(name) ?? this.#newEntry(folder, name));
    folder.digest = undefined;
    if (names[0] !== ".git") folder.repository = undefined;
    for (const name of names) earlier.delete(name);
    for (const gone of earlier.values()) this.#set(gone, null);
  }

  #newEntry(folder: Entry, name: string): Entry {
    const path = folder.path ? `${folder.path}/${name}` : name;
    return new Entry(name, path, native(`${this.root}/${path}`), this.exclusions.mayHave(path));
  }

  #set(entry: Entry, after: State | null): void {
    const { path, state: before } = entry;
    if (path && JSON.stringify(before) !== JSON.stringify(after)) this.#changes.push({ path, before, after });
    entry.state = after;
    if (after?.type === "dir") return;
    for (const child of entry.children ?? []) this.#set(child, null);
    entry.children = undefined;
  }
}

function visible(folder: Entry): Entry[] {
  return folder.children?.filter((it) => it.state && it.name !== ".git") ?? [];
}

function digestOf(entry: Entry): string {
  if (!entry.children) return identity(entry.state);
  return (entry.digest ??= hashOf(
    [entry.repository?.head, ...visible(entry).map((it) => `${it.name}\0${digestOf(it)}`)].join("\0"),
  ));
}
