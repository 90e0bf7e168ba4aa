// The files of a `once` step or call, which a user may approve or confirm as done. Facts that the
// API does not keep are noted in steps of their own.
import type { Lease } from "../lease.js";
import type { Api } from "../schema.js";
import { hashOf } from "./disk.js";

export const OTHER_FILES = "This try did not start, because the workspace's files differ from an earlier attempt's.";

export class OnceWork {
  constructor(
    private readonly lease: Lease,
    private readonly name: string,
  ) {}

  /** Returns whether the step's first attempt had other files. Call it before the step begins. */
  async hasOtherFiles(digest: string): Promise<boolean> {
    return (await this.#remember("first", digest)) !== digest;
  }

  /** Returns whether no earlier attempt has asked about these other files. */
  async mustAsk(digest: string): Promise<boolean> {
    const token = crypto.randomUUID();
    return (await this.#remember(digest, token)) === token;
  }

  async noteSaved(tries: number): Promise<void> {
    await this.#remember(`saved ${tries}`, true);
  }

  async warnUnlessSaved(tries: number): Promise<void> {
    if (!(await this.#remember(`saved ${tries}`, false))) warnOfLostChanges(this.lease, `step "${this.name}"`);
  }

  /** Keeps or returns a failed call's changes, which later steps may describe. Confirming it clears `extra`. */
  async failedChanges(changes: string[] = []): Promise<string[]> {
    return (await this.#remember("failed", changes)) as string[];
  }

  /** Returns the first value that any attempt gave for a topic. */
  async #remember(topic: string, value: unknown): Promise<unknown> {
    const route = `steps/devart:files:${hashOf(`${topic} ${this.name}`).slice(0, 16)}`;
    const permit = await this.lease.persist<Api["StepPermit"]>(`${route}/begin`, { effect: "pure" });
    if (permit.status === "DONE") return permit.result;
    await this.lease.persist(`${route}/complete`, { result: value });
    return value;
  }
}

export function warnOfLostChanges(lease: Lease, subject: string): void {
  lease.logs.writer.warn(
    `The workspace may lack changes of ${subject}. It was replayed without a complete record of them, as ` +
      "happens when a user confirms it as done.",
  );
}
