// The stored changes of a task's workspace.
import { hasStatus } from "../errors.js";
import type { Lease } from "../lease.js";
import type { Work } from "../parallel.js";
import type { Api } from "../schema.js";
import { pack, sizeOf, tooLarge, unpack } from "./archive.js";
import type { Change, State } from "./change.js";
import { chunksOf, toRaw, toText } from "./disk.js";
import type { Folder } from "./folder.js";
import { isInGit } from "./git.js";
import { fs } from "./node.js";
import type { Scan } from "./tree.js";

const ROUTE = "workspaces/local";
const TRANSFER_SECONDS = 600;
const MAX_LISTED_FILES = 1000;

/** Returns the task's record of its workspace. `path` counts only in the first attempt. */
export function openRecord(lease: Lease, path: string): Promise<Api["OpenWorkspace"]> {
  return lease.persist(`${ROUTE}/open`, { path });
}

export class Store {
  /** The changes that the folder has. */
  readonly applied = new Set<string>();
  readonly #unreported: string[] = [];
  #hasReported = false;

  constructor(
    private readonly lease: Lease,
    private readonly folder: Folder,
    private room: number,
  ) {}

  /** Stores a change as that of some steps and calls, and returns its id. */
  async save(scan: Scan, authors: Work[]): Promise<string> {
    const file = `${this.folder.scratch}/upload`;
    await pack(this.folder.root, scan, file, this.room);
    const { id } = await this.#upload(file).catch((error: unknown) => {
      throw hasStatus(error, 413, 422) ? tooLarge(scan.changes) : error;
    });
    fs.rmSync(file);
    await this.#link(id, authors, listed(scan.changes));
    return id;
  }

  /** Downloads a change, with its contents into the folder `blobs`. */
  async load(id: string, blobs: string): Promise<Scan> {
    const { api, task, signal } = this.lease;
    const path = `/api/tasks/${task.task_id}/workspace-archives/${id}`;
    const options = { timeoutSeconds: TRANSFER_SECONDS, signal };
    const file = `${blobs}/download`;
    await api.downloadTo(path, (body) => fs.promises.writeFile(file, body), options);
    return unpack(fs.createReadStream(file), blobs);
  }

  /** Notes a replayed change, which also belongs to the running work that encloses the replay. */
  async noteReplay(id: string, authors: Work[]): Promise<void> {
    this.#unreported.push(id);
    await this.#link(id, authors);
    // An earlier report would replace the last attempt's state with only its beginning.
    if (this.#hasReported && this.#unreported.length > 0) await this.report();
  }

  /** Makes this attempt's changes the task's saved state. */
  async report(save: Omit<Api["WorkspaceSave"], "lease_token"> = {}): Promise<void> {
    const body = { ...save, replayed: this.#unreported.splice(0) };
    this.room = (await this.lease.persist<Api["WorkspaceRoom"]>(`${ROUTE}/changes`, body)).room_bytes;
    this.#hasReported = true;
  }

  async #link(id: string, authors: Work[], files?: Api["WorkspaceFile"][]): Promise<void> {
    this.applied.add(id);
    for (const work of authors) await this.report({ id, files, [work.yield ? "call_id" : "step"]: work.key });
  }

  #upload(file: string): Promise<Api["WorkspaceArchive"]> {
    const { api, task, signal } = this.lease;
    const path = `/api/tasks/${task.task_id}/${ROUTE}/archives`;
    const options = { headers: { "X-Lease-Token": task.lease_token }, timeoutSeconds: TRANSFER_SECONDS, signal };
    const { size } = fs.statSync(file);
    return this.lease.outlast(() => api.upload(path, () => chunksOf(toRaw(file), size), options));
  }
}

function listed(changes: Change[]): Api["WorkspaceFile"][] {
  const isFile = (state: State | null) => state !== null && state.type !== "dir";
  return changes
    .filter(({ path, before, after }) => (isFile(before) || isFile(after)) && !isInGit(path))
    .slice(0, MAX_LISTED_FILES)
    .map(({ path, before, after }) => ({
      path: toText(path),
      status: !isFile(before) ? "added" : isFile(after) ? "modified" : "deleted",
      size: sizeOf(after),
    }));
}
