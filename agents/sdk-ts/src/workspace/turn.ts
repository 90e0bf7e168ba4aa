// The use of the workspace by one step, tool call or wait.
import { StepRefused } from "../errors.js";
import type { Work } from "../parallel.js";
import type { Api } from "../schema.js";
import type { FileEvent, Workspace } from "./workspace.js";

const LONG_WAIT_MS = 120_000;
const LONG_WAIT =
  "A step or tool call has waited two minutes for its turn in the workspace. One that runs must not " +
  "await another that was started outside it.";

export class Turn {
  readonly #chain: Work[];

  constructor(
    private readonly workspace: Workspace,
    private readonly enclosing: Work[],
    private readonly work: Work = { key: "" },
  ) {
    this.#chain = [...enclosing, work];
  }

  take(): Promise<void> {
    return this.#after(() => this.workspace.turns.take(this.#chain));
  }

  giveUp(): void {
    this.workspace.turns.giveUp(this.work);
  }

  /** Lets parallel work go first. Returns whether any of it was a replay that changed the files. */
  standAside(): Promise<boolean> {
    return this.#after(() => this.workspace.turns.standAside(this.#chain));
  }

  /** Describes the files for a tool call's request. */
  files(): Api["CallFiles"] {
    return { digest: this.workspace.tree.digest(), changed: this.workspace.changedFiles.hashes() };
  }

  /** Returns the digest of the files, in a turn of its own. During a `wait`, the enclosing work does not keep it. */
  async digest(isWaiting: boolean): Promise<string> {
    try {
      await this.take();
      return this.workspace.tree.digest();
    } finally {
      if (isWaiting) this.giveUp();
      else await this.end();
    }
  }

  noteFilesRecorded(): void {
    this.workspace.changedFiles.reset();
  }

  /** Runs a step's or a tool's code, and stores its changes, also if it throws. They are added to `events`. */
  async record<T>(code: () => T, events: FileEvent[] = []): Promise<Awaited<T>> {
    const { workspace, work } = this;
    workspace.running.set(work, events);
    await workspace.guarded(() => workspace.catchUp());
    try {
      return await code();
    } finally {
      // As a nested turn, this comes after nested calls that the code has not awaited.
      const last = new Turn(workspace, this.#chain);
      await last.take().finally(() => {
        workspace.running.delete(work);
        workspace.turns.end(last.work);
      });
    }
  }

  /** Repeats the changes of `subject`, by default those of the step. */
  replay(subject: string, events: FileEvent[] = this.workspace.steps.get(this.work.key) ?? []): Promise<void> {
    return this.workspace.guarded(async () => {
      if (this.workspace.unrecordedSteps.includes(this.work.key)) {
        throw new StepRefused(
          `${subject} cannot be replayed: it ran before the task had a workspace, so its changes to files ` +
            "were not recorded. Start a new task",
        );
      }
      for (const event of events) {
        if (typeof event === "string") await this.workspace.replay(event, subject, () => this.standAside());
        else await this.#awaitFiles(event.digest, subject);
      }
    });
  }

  /** Runs a wait without the turn, after the work that is queued. */
  async wait<T>(request: () => Promise<T>): Promise<T> {
    try {
      await this.take();
      if (this.enclosing.length > 0) await this.#requeue();
      this.giveUp();
      return await request();
    } finally {
      await this.end();
    }
  }

  /** Returns the turn to the enclosing work, whose code then continues. */
  async end(): Promise<void> {
    const { workspace, work } = this;
    try {
      if (workspace.lease.signal.aborted || !this.enclosing.some((it) => workspace.running.has(it))) return;
      if (!workspace.turns.holds(work)) await this.take();
      await workspace.guarded(() => workspace.catchUp());
    } finally {
      workspace.turns.end(work);
    }
  }

  #after<T>(wait: () => Promise<T>): Promise<T> {
    const { workspace } = this;
    return workspace.guarded(async () => {
      const timer = setTimeout(() => workspace.lease.logs.writer.warn(LONG_WAIT), LONG_WAIT_MS);
      const value = await wait().finally(() => clearTimeout(timer));
      await workspace.passTo(this.#chain);
      // Once irreversible work has begun, a failed setup would leave its outcome unknown.
      if (this.work.isOnce) await workspace.catchUp();
      return value;
    });
  }

  #requeue(): Promise<void> {
    this.giveUp();
    return this.take();
  }

  /** The rest of the call saw the changes of parallel work, and its result may describe them. */
  async #awaitFiles(digest: string, subject: string): Promise<void> {
    const { digests } = this.workspace;
    const start = digests.length;
    await this.#requeue();
    for (let isPatient = true; !digests.includes(digest, start); isPatient = await this.standAside()) {
      if (isPatient) continue;
      throw new StepRefused(
        `${subject} cannot be replayed: parallel calls changed the workspace while it waited, and this attempt ` +
          "has not repeated those changes. Make the same calls in each attempt, or one after the other",
      );
    }
  }
}
