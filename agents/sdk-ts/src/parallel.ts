// The database refuses to suspend a task while a step or tool call runs, so those finish first.
import { currentContext, withContext } from "./context.js";
import { StepRefused } from "./errors.js";
import type { Lease } from "./lease.js";
import { sleep } from "./runtime.js";

// Ends a deadlock that cannot be detected, such as a step that awaits a wait started outside it.
const TIMEOUT_SECONDS = 900;

/** The API reports that other steps or tool calls are running. */
export class Busy extends StepRefused {}

/** The steps and tool calls of one attempt that are starting or running. */
export class Parallel {
  readonly #running = new Set<object>();
  #finished = 0;

  constructor(private readonly lease: Lease) {}

  /** Begins a step or tool call, which may suspend the task, and then runs it. */
  async run<Permit, T>(
    begin: () => Promise<Permit>,
    work: (permit: Permit) => T | Promise<T>,
  ): Promise<T> {
    const entry = {};
    const permit = await this.whenIdle(() => {
      this.#running.add(entry);
      return begin().catch((error: unknown) => {
        this.#running.delete(entry);
        throw error;
      });
    });
    try {
      const enclosing = [...(currentContext()?.enclosing ?? []), entry];
      return await withContext({ lease: this.lease, enclosing }, () => work(permit));
    } finally {
      this.#running.delete(entry);
      this.#finished++;
    }
  }

  /** Sends a request that may suspend the task, and repeats it while other work is in the way. */
  async whenIdle<T>(request: () => Promise<T>): Promise<T> {
    const deadline = performance.now() + TIMEOUT_SECONDS * 1000;
    for (;;) {
      const finished = this.#finished;
      try {
        return await request();
      } catch (error) {
        const overlapped = this.#running.size > 0 || this.#finished !== finished;
        if (!(error instanceof (overlapped ? StepRefused : Busy))) throw error;
        // Without a context, a plain step cannot tell whether it would wait for itself.
        const isInside = currentContext()?.enclosing.some((entry) => this.#running.has(entry));
        if (isInside ?? !(error instanceof Busy)) throw error;
        do {
          if (performance.now() > deadline) throw error;
          await sleep(overlapped ? 0.02 + Math.random() / 25 : 0.25);
          this.lease.signal.throwIfAborted();
        } while (this.#running.size > 0);
      }
    }
  }
}
