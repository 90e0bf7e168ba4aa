// A replay does not restore excluded folders. The workspace's `setup` installs their content again.
import { withContext } from "../context.js";
import type { Lease } from "../lease.js";
import { toText } from "./disk.js";
import type { WorkspaceOptions } from "./options.js";

export class Setup {
  readonly #missing = new Set<string>();
  #isDue = false;

  constructor(
    private readonly lease: Lease,
    private readonly folder: string,
    private readonly setup: WorkspaceOptions["setup"],
  ) {}

  async run(): Promise<void> {
    const { lease, folder, setup } = this;
    this.#isDue = false;
    const afterSetup: (() => Promise<void>)[] = [];
    await withContext({ lease, enclosing: [], isSetup: true, afterSetup }, () => setup?.(folder));
    for (const action of afterSetup) await action();
  }

  isDue(): boolean {
    return this.#isDue;
  }

  /** Notes the excluded folders that a replayed call had changed. */
  noteMissing(folders: string[]): void {
    for (const folder of folders) {
      if (this.setup) this.#isDue = true;
      else if (!this.#missing.has(folder)) {
        this.#missing.add(folder);
        this.lease.logs.writer.warn(
          `A replayed call changed ${toText(folder)}, which is excluded from the workspace and was not ` +
            "restored. Give the workspace a setup that installs it.",
        );
      }
    }
  }
}
