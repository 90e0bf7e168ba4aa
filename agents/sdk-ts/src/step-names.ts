// The names by which every attempt finds its steps, waits and approvals.
import { StepRefused } from "./errors.js";
import { sha256 } from "./json.js";
import type { Lease } from "./lease.js";
import type { Work } from "./parallel.js";
import { RecordedSteps } from "./recorded-steps.js";
import type { Api } from "./schema.js";

const MAX_NAME_CHARACTERS = 200;

/** A step's name within its scope, and the error of a `once` step that may have had its effect. */
export interface NamedStep {
  name: string;
  error?: string;
}

/** The names in one scope: the handler, a step or a tool call. */
export class Names {
  readonly taken = new Set<string>();
  /** The keys of the steps that are running. */
  readonly running = new Set<string>();
  /** The keys of the steps that have not failed. */
  readonly used = new Set<string>();
  /** By key, the steps that have not finished, if the key's next use is the same step. */
  readonly unfinished = new Map<string, NamedStep>();
  readonly #counts = new Map<string, number>();

  /** Returns the name of the next use of a key: `page`, `page#2`. */
  next(key: string): string {
    let count = this.#counts.get(key) ?? 1;
    let name = key;
    while (this.taken.has(name)) name = `${key}#${++count}`;
    if (["", ".", ".."].includes(name) || name.length > MAX_NAME_CHARACTERS) {
      throw new StepRefused(`a step's name must have 1 to 200 characters and not be . or ..`);
    }
    this.taken.add(name);
    this.#counts.set(key, count);
    return name;
  }
}

/** Returns the name of a step inside another step or a tool call, such as `pay in item 7`. */
export async function nameWithin(name: string, { key, identity }: Work): Promise<string> {
  const [, call, number] = /^(.*) (\d+)$/s.exec(identity ?? "") ?? [];
  const whole = `${name} in ${call ? `call ${(await sha256(call)).slice(0, 16)}.${number}` : key}`;
  if (whole.length <= MAX_NAME_CHARACTERS) return whole;
  return `${whole.slice(0, 120).replace(/\p{Surrogate}/u, "")} ${await sha256(whole)}`;
}

/** Learns how the task names its steps, before the attempt's first step or tool call. */
export async function learnNaming(lease: Lease): Promise<void> {
  if (lease.hasUniqueNames !== undefined) return;
  lease.naming ??= send(lease, {}).finally(() => (lease.naming = undefined));
  await lease.naming;
}

/** Ends the attempt at a repeated name. Its task then continues only after a user has seen what ran. */
export async function refuseRepeated(lease: Lease, key: string): Promise<never> {
  await send(lease, { repeated: key });
  throw lease.interrupt(
    new StepRefused(
      `step "${key}" is repeated, so a replay could give one item the result of another: give each ` +
        "a unique name with its item's id, or pass numbered: true if their order never changes",
    ),
  );
}

async function send(lease: Lease, body: { repeated?: string }): Promise<void> {
  const { naming, has_steps } = await lease.persist<Api["StepNaming"]>("step-names", body);
  if (naming === "waiting") lease.leave("a user to see what ran before a repeated name");
  lease.unbegunSteps.confirmLease();
  lease.recordedSteps ??= new RecordedSteps(lease, has_steps);
  lease.hasUniqueNames = naming === "unique";
}
