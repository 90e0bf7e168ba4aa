import { hasStatus, isLeaseGone } from "./errors.js";
import type { Lease } from "./lease.js";
import { type Logger, sleep } from "./runtime.js";
import type { Api } from "./schema.js";
import type { Transport } from "./transport.js";

const BEATS_PER_LEASE = 4;
const TICK_SECONDS = 0.25;
// The detail of a heartbeat may have 256 KiB.
const MAX_LEASES = 5000;
const SEARCH_GROUP = 100;
// A late heartbeat is worth less than the next one.
const ONE_ATTEMPT = { timeoutSeconds: 10, retrySeconds: 0 };

/** Extends the leases of this process, and learns of lost leases, stops and deactivation. */
export class Heartbeat {
  /** The seconds between heartbeats that each lease needs. */
  readonly #leases = new Map<Lease, number>();

  /**
   * @param onStop called when the agent is deactivated, or with the error if its key is revoked.
   * @param detail returns what a heartbeat reports besides the leases.
   */
  constructor(
    private readonly api: Transport,
    private readonly intervalSeconds: number,
    private readonly logger: Logger,
    private readonly onStop: (error?: Error) => void,
    private readonly detail: () => Record<string, unknown> = () => ({}),
  ) {}

  add(lease: Lease): void {
    const seconds = (Date.parse(lease.task.lease_expires_at) - Date.now()) / 1000;
    this.#leases.set(lease, Math.max(seconds / BEATS_PER_LEASE, 1));
    lease.signal.addEventListener("abort", () => this.#leases.delete(lease));
  }

  async run(until: AbortSignal): Promise<void> {
    let last = -Infinity;
    while (!until.aborted) {
      // Computed at each tick, since a task with a short lease may have been claimed.
      if (performance.now() - last >= this.#interval() * 1000) {
        last = performance.now();
        await this.beat().catch((error: unknown) => {
          for (const lease of this.#leases.keys()) lease.missedHeartbeat = true;
          if (hasStatus(error, 401)) this.onStop(error);
          else this.logger.warn(`heartbeat failed: ${String(error)}`);
        });
      }
      await sleep(TICK_SECONDS, until);
    }
  }

  async beat(): Promise<void> {
    const leases = [...this.#leases.keys()];
    const suspects: Lease[] = [];
    for (let start = 0; start === 0 || start < leases.length; start += MAX_LEASES) {
      const group = leases.slice(start, start + MAX_LEASES);
      if (!(await this.#extend(group))) suspects.push(...group);
    }
    await this.#findLost(suspects);
  }

  /** Sends one heartbeat, and returns whether it extended all of these leases. */
  async #extend(leases: Lease[]): Promise<boolean> {
    // Naming the leases lets those of a crashed process with the same key expire.
    const lease_tokens = leases.map((lease) => lease.task.lease_token);
    const body: Api["Heartbeat"] = { detail: { sdk: "devart-typescript", lease_tokens, ...this.detail() } };
    const path = "/api/agents/heartbeat";
    const response = await this.api.request<Api["HeartbeatAnswer"]>("PUT", path, body, ONE_ATTEMPT);
    for (const lease of leases) {
      const stop = response.stops?.find(({ task_id }) => !task_id || task_id === lease.task.task_id);
      lease.stopReason = stop && (stop.reason ?? `stopped (${stop.scope})`);
    }
    if (response.stop) this.onStop();
    return response.leases_extended >= leases.length;
  }

  /** Among many leases, one heartbeat clears a whole group. Ends in time for the next beat. */
  async #findLost(leases: Lease[]): Promise<void> {
    const deadline = performance.now() + (this.#interval() * 1000) / 2;
    const groups = Math.ceil(leases.length / SEARCH_GROUP);
    // A random start, so that time does not always run out before the same group.
    const first = Math.floor(Math.random() * groups);
    for (let turn = 0; turn < groups && performance.now() < deadline; turn++) {
      const start = ((first + turn) % groups) * SEARCH_GROUP;
      const group = leases.slice(start, start + SEARCH_GROUP).filter((it) => !it.signal.aborted);
      if (group.length === 0 || (groups > 1 && (await this.#extend(group)))) continue;
      await Promise.all(group.map((lease) => this.#endIfLost(lease)));
    }
  }

  #interval(): number {
    return Math.min(this.intervalSeconds, ...this.#leases.values());
  }

  async #endIfLost(lease: Lease): Promise<void> {
    // An extension can also shorten a lease, which must outlast the next heartbeats.
    const seconds = Math.max(60, Math.ceil(BEATS_PER_LEASE * this.#interval()));
    try {
      await lease.send("extend-lease", { seconds }, ONE_ATTEMPT);
    } catch (error) {
      if (isLeaseGone(error)) lease.end(error);
    }
  }
}
