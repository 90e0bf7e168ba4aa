// Opens an attempt's workspace on first use, and removes it at the end.
import { currentContext } from "../context.js";
import { StepRefused, TaskDeferred } from "../errors.js";
import type { Lease } from "../lease.js";
import type { Work } from "../parallel.js";
import { asError } from "../tool-record.js";
import { Folder, newPath } from "./folder.js";
import { hasNode, loadNode } from "./node.js";
import { checkOptions, type WorkspaceOptions } from "./options.js";
import { openRecord } from "./store.js";
import { Turn } from "./turn.js";
import { Workspace } from "./workspace.js";

export const OPEN_FIRST = "call task.workspace() in the handler, before the steps and tools that use it";

export class WorkspaceSlot {
  #opening: Promise<Workspace> | undefined;
  #options: WorkspaceOptions = {};
  #folder: Folder | undefined;
  #isClosed = false;

  constructor(private readonly lease: Lease) {}

  async open(options: WorkspaceOptions): Promise<string> {
    checkOptions(options, this.#opening && this.#options);
    this.lease.throwIfEnded();
    if (this.#isClosed && !currentContext()?.enclosing.length) throw new Error("the task's handler has ended");
    if (this.#folder && currentContext()?.isSetup) return this.#folder.path;
    if (this.#isInEarlierWork()) {
      throw this.#refusal(`a workspace cannot be opened in a step or tool, which a replay skips: ${OPEN_FIRST}`);
    }
    this.#opening ??= this.#open(options).catch((error: unknown) => {
      if (error instanceof TaskDeferred) this.lease.logs.writer.warn(`Requeued: ${error.message}.`);
      throw this.lease.interrupt(asError(error));
    });
    return (await this.#opening).folder.path;
  }

  /** Returns a turn for a step, a call or a wait, if there is a workspace. */
  newTurn(work?: Work): Promise<Turn> | undefined {
    if (!this.#opening || this.#isInEarlierWork()) return undefined;
    if (currentContext()?.isSetup) {
      throw this.#refusal("a workspace's setup may run again, so it cannot contain steps, tools or waits");
    }
    const enclosing = this.lease.parallel.enclosing();
    return this.#opening.then((workspace) => new Turn(workspace, enclosing, work));
  }

  /** Makes the files of this attempt those of the finished task. */
  async complete(): Promise<void> {
    await (await this.#opening)?.store.report();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (!this.#opening) return;
    const { parallel, logger } = this.lease;
    // A tool that outlives its handler keeps the lock, or it would write into the next attempt's files.
    const closed = Promise.allSettled([this.#opening])
      .then(() => parallel.idle())
      .then(() => this.#folder?.close())
      .catch((error: unknown) => logger.warn(`could not remove a workspace: ${String(error)}`));
    if (parallel.isIdle()) await closed;
  }

  async #open(options: WorkspaceOptions): Promise<Workspace> {
    const { lease } = this;
    this.#options = options;
    if (!hasNode() || process.platform === "win32") {
      throw new StepRefused("a workspace needs Node.js on Linux or macOS");
    }
    loadNode();
    // Work that began without a turn must not see the folder.
    await lease.parallel.idle();
    const record = await openRecord(lease, newPath());
    const missed = lease.replayedSteps.find((it) => Object.hasOwn(record.steps, it));
    if (missed) throw new StepRefused(`step "${missed}" changed the workspace, which was not open: ${OPEN_FIRST}`);
    this.#folder = await Folder.open(record.path ?? "");
    const workspace = new Workspace(lease, this.#folder, record, options);
    await workspace.setup.run();
    return workspace;
  }

  #isInEarlierWork(): boolean {
    return this.lease.parallel.enclosing().some((it) => !it.turn);
  }

  #refusal(message: string): Error {
    return this.lease.interrupt(new StepRefused(message));
  }
}
