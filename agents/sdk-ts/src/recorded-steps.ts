// The steps that a task had when an attempt began, which the attempt reads at once.
import type { Lease } from "./lease.js";
import type { Api } from "./schema.js";

/** Bounds the memory. A step that is not among these pages takes a request. */
const MAX_PAGES = 32;

export class RecordedSteps {
  /** Undefined for a step about which the API must be asked. */
  readonly #steps = new Map<string, Api["RecordedStep"] | undefined>();
  /** Resolves to whether all steps were read. */
  #reading: Promise<boolean> | undefined;

  constructor(
    private readonly lease: Lease,
    hasSteps: boolean,
  ) {
    if (!hasSteps) this.#reading = Promise.resolve(true);
  }

  /** Returns a step with its saved result, or "new". A key gets either only once. */
  async take(key: string): Promise<Api["RecordedStep"] | "new" | undefined> {
    const isComplete = await (this.#reading ??= this.#read().catch((error: unknown) => {
      this.#reading = undefined;
      throw error;
    }));
    const found = isComplete && !this.#steps.has(key) ? "new" : this.#steps.get(key);
    this.#steps.set(key, undefined);
    return found;
  }

  async #read(): Promise<boolean> {
    let cursor: string | null | undefined;
    for (let pages = 0; pages < MAX_PAGES; pages++) {
      const page = await this.lease.send<Api["RecordedSteps"]>("recorded-steps", { cursor });
      for (const step of page.items) this.#steps.set(step.key, step.is_replayable ? step : undefined);
      this.lease.unbegunSteps.confirmLease();
      cursor = page.next_cursor;
      if (!cursor) return true;
    }
    return false;
  }
}
