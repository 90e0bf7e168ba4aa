// The database refuses to suspend a task while a step or tool call runs, so those finish first.
// A tool call that contains the wait cannot finish, and yields instead.
import { currentContext, withContext } from "./context.js";
import { StepRefused } from "./errors.js";
import type { Lease } from "./lease.js";
import { sleep } from "./runtime.js";
import type { Names } from "./step-names.js";
import type { Turn } from "./workspace/turn.js";

// Ends a deadlock that cannot be detected, such as a step that awaits a wait started outside it.
const TIMEOUT_SECONDS = 900;

/** The API reports that other steps or tool calls are running. */
export class Busy extends StepRefused {}

/** A call waits for the replay of parallel calls, and does not count as running meanwhile. */
export class AheadOfReplay extends StepRefused {}

/** A step or a tool call. */
export interface Work {
  /** A step's name, or a tool call's id once it runs. */
  key: string;
  /** Lets the task be suspended during this work. Only tool calls have it. */
  yield?: () => Promise<unknown>;
  /** Identifies a tool call in every attempt. */
  identity?: string;
  /** The names of the steps inside a tool call. */
  steps?: string[];
  /** The scope of the steps directly inside it. */
  names?: Names;
  /** Whether its effect is `once`. */
  isOnce?: boolean;
  waitsInPlace?: boolean;
  /** An error inside it that ended the attempt. Its result must then not be saved. */
  interruption?: Error;
  /** Set if the attempt has a workspace. */
  turn?: Turn;
}

/** The steps and tool calls of one attempt that are starting or running. */
export class Parallel {
  readonly #running = new Set<Work>();
  /** The enclosing work of each request that waits for the other work to finish. */
  readonly #blocked = new Set<Work[]>();
  readonly #yielded = new WeakSet<Work>();
  readonly #unfinished = new Set<Promise<unknown>>();
  #changes = 0;

  constructor(private readonly lease: Lease) {}

  /** Returns the running work that the caller is part of, outermost first. */
  enclosing(): Work[] {
    return currentContext()?.enclosing.filter((it) => this.#running.has(it)) ?? [];
  }

  hasOnceWork(): boolean {
    return this.#inTheWay().some((it) => it.isOnce);
  }

  isIdle(): boolean {
    return this.#unfinished.size === 0;
  }

  /** Resolves when no step or tool call is starting or running. */
  async idle(): Promise<void> {
    while (!this.isIdle()) await Promise.allSettled(this.#unfinished);
  }

  /** Begins a step or tool call, which may suspend the task, and then runs it. */
  async run<Permit, T>(
    entry: Work,
    begin: () => Promise<Permit>,
    work: (permit: Permit) => T | Promise<T>,
  ): Promise<T> {
    const turn = this.lease.workspace.newTurn(entry);
    if (turn) entry.turn = await turn;
    const result = this.#run(entry, begin, work).finally(() => entry.turn?.end());
    this.#unfinished.add(result);
    return result.finally(() => this.#unfinished.delete(result));
  }

  async #run<Permit, T>(
    entry: Work,
    begin: () => Promise<Permit>,
    work: (permit: Permit) => T | Promise<T>,
  ): Promise<T> {
    const permit = await this.whenIdle(() => {
      this.#running.add(entry);
      return (entry.turn?.take().then(begin) ?? begin()).catch((error: unknown) => {
        this.#running.delete(entry);
        if (error instanceof StepRefused) entry.turn?.giveUp();
        else this.#changes++;
        throw error;
      });
    });
    try {
      const enclosing = [...this.enclosing(), entry];
      return await withContext({ lease: this.lease, enclosing }, () => work(permit));
    } finally {
      this.#running.delete(entry);
      this.#changes++;
    }
  }

  /** Sends a request that may suspend the task, and repeats it while other work is in the way. */
  async whenIdle<T>(request: () => Promise<T>): Promise<T> {
    const timeout = { since: performance.now() };
    for (;;) {
      const changes = this.#changes;
      try {
        return await request();
      } catch (error) {
        if (!(error instanceof StepRefused) || this.lease.interruption) throw error;
        if (error instanceof AheadOfReplay) {
          await sleep(0.2);
          continue;
        }
        const [enclosing, isBusy] = [this.enclosing(), error instanceof Busy];
        const overlapped = this.#changes !== changes || this.#inTheWay().length > 0;
        // Without a context, a plain step cannot tell whether it would wait for itself.
        const canWait =
          enclosing.every((it) => it.yield) && (isBusy || (overlapped && currentContext()));
        if (!overlapped && canWait) await sleep(0.25);
        if (canWait && (await this.#makeWay(enclosing, timeout))) continue;
        // A framework would hand this to the model and complete the task without the call.
        throw isBusy || enclosing.some((it) => it.yield) ? this.lease.interrupt(error) : error;
      }
    }
  }

  /** Resolves when no tool call waits in place. The API would let another wait cut that short. */
  async decisions(): Promise<void> {
    while (this.#waitsInPlace() && !this.lease.signal.aborted) await sleep(0.05);
  }

  #waitsInPlace(): boolean {
    return [...this.#running].some((it) => it.waitsInPlace);
  }

  #inTheWay(): Work[] {
    return [...this.#running].filter((it) => !this.#yielded.has(it));
  }

  /** Waits until all running work is blocked, and makes it yield. Returns false on timeout. */
  async #makeWay(enclosing: Work[], timeout: { since: number }): Promise<boolean> {
    const isBlocked = (work: Work) => [...this.#blocked].some((it) => it.includes(work));
    this.#blocked.add(enclosing);
    try {
      do {
        if (this.#waitsInPlace()) timeout.since = performance.now();
        if (performance.now() - timeout.since > TIMEOUT_SECONDS * 1000) return false;
        await sleep(0.02 + Math.random() / 25);
        this.lease.throwIfEnded();
      } while (![...this.#running].every(isBlocked));
      for (const work of this.#inTheWay().filter(isBlocked)) {
        await work.yield?.();
        this.#yielded.add(work);
        this.#changes++;
      }
      return true;
    } finally {
      this.#blocked.delete(enclosing);
    }
  }
}
