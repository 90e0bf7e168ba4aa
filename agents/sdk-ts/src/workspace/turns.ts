// Steps and tool calls that overlap take turns, so that each change of the files has one author.
// A turn is held by a chain: a step or call, after those that enclose it.

// How long a replay waits for a parallel call that an earlier attempt ran before it.
const GRACE_MS = 300;

interface Waiter {
  chain: readonly object[];
  standsAside: boolean;
  start: () => void;
}

export class Turns {
  #holders = new Set<object>();
  readonly #waiters = new Set<Waiter>();
  readonly #ended = new WeakSet<object>();
  #replays = 0;

  constructor(private readonly signal: AbortSignal) {
    signal.addEventListener("abort", () => this.#waiters.forEach((it) => it.start()));
  }

  holds(work: object): boolean {
    return this.#holders.has(work);
  }

  /** Waits until nothing but the enclosing work has the turn. */
  take(chain: readonly object[]): Promise<void> {
    return this.#wait(chain, false);
  }

  /**
   * Gives up the turn until other work has been replayed, and returns true. If none is, it returns
   * false, after all work that has arrived within a short time.
   */
  async standAside(chain: readonly object[]): Promise<boolean> {
    const replays = this.#replays;
    this.#holders.clear();
    await this.#wait(chain, true);
    return this.#replays > replays;
  }

  /** Tells the work that stands aside that the holder's replay has changed the files. */
  noteReplay(): void {
    this.#replays++;
    for (const waiter of this.#waiters) waiter.standsAside = false;
  }

  /** Gives up the turn, also for the enclosing work. */
  giveUp(work: object): void {
    if (this.holds(work)) this.#holders.clear();
    this.#next();
  }

  /** Returns the turn to the enclosing work. */
  end(work: object): void {
    this.#ended.add(work);
    this.#holders.delete(work);
    this.#next();
  }

  async #wait(chain: readonly object[], standsAside: boolean): Promise<void> {
    this.signal.throwIfAborted();
    let timer: ReturnType<typeof setTimeout> | undefined;
    await new Promise<void>((start) => {
      const waiter = { chain, standsAside, start };
      if (standsAside) timer = setTimeout(() => this.#moveToEnd(waiter), GRACE_MS);
      this.#waiters.add(waiter);
      this.#next();
    });
    clearTimeout(timer);
    this.signal.throwIfAborted();
  }

  #moveToEnd(waiter: Waiter): void {
    if (!waiter.standsAside) return;
    this.#waiters.delete(waiter);
    this.#waiters.add({ ...waiter, standsAside: false });
    this.#next();
  }

  #next(): void {
    for (const waiter of this.#waiters) {
      if (waiter.standsAside || ![...this.#holders].every((it) => waiter.chain.includes(it))) continue;
      this.#waiters.delete(waiter);
      this.#holders = new Set(waiter.chain.filter((it) => !this.#ended.has(it)));
      waiter.start();
      return;
    }
  }
}
