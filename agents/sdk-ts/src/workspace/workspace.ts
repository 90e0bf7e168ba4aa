// An attempt's open workspace. It is scanned whenever the turn passes, and each change is stored
// for the running steps and tool calls that had the turn.
import { StepRefused } from "../errors.js";
import type { Lease } from "../lease.js";
import type { Work } from "../parallel.js";
import type { Api } from "../schema.js";
import { asError } from "../tool-record.js";
import { StillChanging } from "./archive.js";
import { ChangedFiles } from "./changed-files.js";
import { type Change, identity } from "./change.js";
import { remove, toRaw, toText } from "./disk.js";
import { Exclusions } from "./exclusions.js";
import type { Folder } from "./folder.js";
import { basesOf, isInGit, withBranches } from "./git.js";
import { fs } from "./node.js";
import type { WorkspaceOptions } from "./options.js";
import { Restore } from "./restore.js";
import { Setup } from "./setup.js";
import { Store } from "./store.js";
import { type Scan, Tree } from "./tree.js";
import { Turns } from "./turns.js";

/** The id of a change, or the digest that a call found when it got its turn back from other work. */
export type FileEvent = string | { digest: string };

const SAVE_ATTEMPTS = 3;

export class Workspace {
  readonly turns: Turns;
  readonly store: Store;
  readonly setup: Setup;
  readonly tree: Tree;
  readonly changedFiles: ChangedFiles;
  /** The changes of the steps that earlier attempts finished. */
  readonly steps: Map<string, string[]>;
  /** The steps that finished before the task had a workspace. */
  readonly unrecordedSteps: string[];
  /** The steps and calls whose code is running, with their events so far. */
  readonly running = new Map<Work, FileEvent[]>();
  /** The digest at the start of each turn. */
  readonly digests: string[] = [];
  readonly #exclusions: Exclusions;
  #lastChain: Work[] = [];
  #failure: Error | undefined;

  constructor(
    readonly lease: Lease,
    readonly folder: Folder,
    record: Api["OpenWorkspace"],
    options: WorkspaceOptions,
  ) {
    this.#exclusions = new Exclusions(options.exclude);
    this.turns = new Turns(lease.signal);
    this.store = new Store(lease, folder, record.room_bytes);
    this.setup = new Setup(lease, folder.path, options.setup);
    this.tree = new Tree(folder.root, this.#exclusions, () => folder.now());
    this.changedFiles = new ChangedFiles(this.tree);
    this.steps = new Map(Object.entries(record.steps));
    this.unrecordedSteps = record.unrecorded_steps;
  }

  /** After an error the files may differ from the record, so it ends the attempt even if it is caught. */
  async guarded<T>(action: () => Promise<T>): Promise<T> {
    try {
      if (this.#failure) throw this.#failure;
      return await action();
    } catch (error) {
      this.lease.signal.throwIfAborted();
      throw this.lease.interrupt((this.#failure ??= asError(error)));
    }
  }

  /** Stores the changes of the last turn, and begins that of `chain`. */
  async passTo(chain: Work[]): Promise<void> {
    if (this.#failure) throw this.#failure;
    await this.#save(await this.#scan());
    const digest = this.tree.digest();
    this.digests.push(digest);
    for (const work of chain) if (!this.#lastChain.includes(work)) this.running.get(work)?.push({ digest });
    this.#lastChain = chain;
  }

  /** Brings back the dependencies that replayed calls installed. */
  async catchUp(): Promise<void> {
    if (!this.setup.isDue()) return;
    const digest = this.tree.digest();
    await this.setup.run();
    const { changes } = await this.#scan();
    if (this.tree.digest() !== digest) throw changedBySetup(changes);
  }

  /** Repeats a change of `subject`. While the files do not fit, `standAside` lets parallel work go first. */
  async replay(id: string, subject: string, standAside: () => Promise<boolean>): Promise<void> {
    if (this.store.applied.has(id)) return;
    const blobs = fs.mkdtempSync(`${this.folder.scratch}/`);
    const { changes, dependencies, heads } = await this.store.load(id, blobs);
    const restore = new Restore(this.folder.root, changes, blobs, heads);
    let found = await restore.compare(this.#exclusions);
    for (let isPatient = true; isPatient && !found.isAsFound; ) {
      isPatient = await standAside();
      found = await restore.compare(this.#exclusions);
    }
    if (found.conflict) throw conflict(subject, found.conflict);
    await restore.apply();
    for (const path of restore.redacted) {
      this.lease.logs.writer.warn(
        `${toText(path)} was restored without a credential, so git cannot authenticate. Set the credential ` +
          "outside of tools and steps, or use a credential helper.",
      );
    }
    await remove(toRaw(blobs));
    this.setup.noteMissing(dependencies);
    this.turns.noteReplay();
    await this.#noteReplay(id, changes);
  }

  async #noteReplay(id: string, changes: Change[]): Promise<void> {
    const authors = this.#authors();
    await this.store.noteReplay(id, authors);
    if (authors.length === 0) return;
    for (const work of authors) this.running.get(work)?.push(id);
    // The enclosing work may have made changes of its own meanwhile.
    const applied = new Map(changes.map((it) => [it.path, identity(it.after)]));
    const scan = await this.#scan();
    await this.#save({ ...scan, changes: scan.changes.filter((it) => applied.get(it.path) !== identity(it.after)) });
  }

  #authors(): Work[] {
    return this.#lastChain.filter((it) => this.running.has(it));
  }

  async #scan(): Promise<Scan> {
    const before = this.tree.heads;
    const scan = await this.tree.scan();
    this.changedFiles.add(scan.changes);
    return { ...scan, heads: basesOf(scan.changes, before, this.tree.heads) };
  }

  async #save(scan: Scan, attempt = 1): Promise<void> {
    const authors = this.#authors();
    if (authors.length === 0 || scan.changes.length + scan.dependencies.length === 0) return;
    try {
      const changes = await withBranches(this.folder.root, scan.changes);
      const id = await this.store.save({ ...scan, changes }, authors);
      for (const work of authors) this.running.get(work)?.push(id);
    } catch (error) {
      if (!(error instanceof StillChanging) || attempt === SAVE_ATTEMPTS) throw error;
      await this.#save(merged(scan, await this.#scan()), attempt + 1);
    }
  }
}

function merged(first: Scan, second: Scan): Scan {
  const changes = new Map(first.changes.map((it) => [it.path, it]));
  for (const it of second.changes) changes.set(it.path, { ...(changes.get(it.path) ?? it), after: it.after });
  return {
    changes: [...changes.values()].filter((it) => it.before ?? it.after),
    dependencies: [...first.dependencies, ...second.dependencies],
    heads: { ...second.heads, ...first.heads },
  };
}

function changedBySetup(changes: Change[]): Error {
  const paths = changes.map((it) => toText(it.path)).filter((it) => !isInGit(it));
  return new StepRefused(
    `the workspace's setup ran again to install dependencies, and changed ${paths.slice(0, 5).join(", ") || "HEAD"}. ` +
      "In a folder that is not empty, it must change only excluded paths",
  );
}

function conflict(subject: string, path: string): Error {
  return new StepRefused(
    `${subject} cannot be replayed: ${toText(path)} is neither as it found it nor as it left it. Code outside ` +
      "of steps and tools must write the same files in each attempt, so choose a checkout's commit in a step",
  );
}
