import { isEffect, needsEffect } from "./effects.js";
import { hasStatus, StepRefused } from "./errors.js";
import { gatewayRefusal } from "./gateway.js";
import { describe, sha256 } from "./json.js";
import type { Lease } from "./lease.js";
import type { Work } from "./parallel.js";
import type { Api } from "./schema.js";
import { learnNaming, type NamedStep, Names, nameWithin, refuseRepeated } from "./step-names.js";
import { recordStepResult, restoreStepResult } from "./step-results.js";
import { asError } from "./tool-record.js";
import { type Class, restoredClasses } from "./values.js";
import { OnceWork, OTHER_FILES } from "./workspace/once-work.js";

export interface StepOptions {
  /**
   * `pure` if the step only reads, `idempotent` if running it twice does no harm, or `once` if it
   * must not be repeated. An unfinished `once` step needs approval to run again.
   */
  effect: Api["StepEffect"];
  /** The classes whose instances are restored in the result. */
  classes?: readonly Class[];
  /** Lets the name repeat, as `page`, `page#2`. A replay finds such steps by their order, which must never change. */
  numbered?: boolean;
}

/** Runs the steps of one attempt, and names its steps, waits and approvals. */
export class Steps {
  constructor(private readonly lease: Lease) {}

  /** Names a wait or approval. One inside a tool belongs to that call, which a replay may skip. */
  async waitName(key: string): Promise<string> {
    const calls = this.lease.parallel.enclosing().flatMap((it) => it.identity ?? []);
    if (calls.length === 0) return this.lease.stepNames.next(key);
    const digest = await sha256(JSON.stringify([key, calls]));
    return this.lease.stepNames.next(
      `${key.slice(0, 150).replace(/\p{Surrogate}/u, "")} in ${digest.slice(0, 16)}`,
    );
  }

  async run(key: string, work: () => unknown, options: Partial<StepOptions> | undefined): Promise<unknown> {
    const { lease } = this;
    const { effect, numbered } = options ?? {};
    // Both errors end the task even if they are caught, or it could be done without this step.
    if (typeof work !== "function") {
      const message = `step "${key}" needs a function, as in () => send(): a call's result or promise has already run outside the step`;
      throw lease.interrupt(new StepRefused(message));
    }
    if (!isEffect(effect)) throw lease.interrupt(new StepRefused(needsEffect(`step "${key}"`)));
    const classes = restoredClasses(options?.classes);
    const scope = lease.hasUniqueNames ? lease.parallel.enclosing().at(-1) : undefined;
    const names = scope ? (scope.names ??= new Names()) : lease.stepNames;
    const isRepeated = !numbered && names.used.has(key);
    if (isRepeated && lease.hasUniqueNames) await refuseRepeated(lease, key);
    if (names.running.has(key)) {
      throw new StepRefused(`step "${key}" is already running: give parallel steps unique names`);
    }
    const step = names.unfinished.get(key) ?? { name: names.next(key) };
    if (!scope) for (const outer of lease.parallel.enclosing()) outer.steps?.push(step.name);
    if (effect === "once") names.unfinished.set(key, step);
    names.running.add(key);
    names.used.add(key);
    try {
      const entry: Work = { key: scope ? await nameWithin(step.name, scope) : step.name, isOnce: effect === "once" };
      // The API may not have received the failure, and would let the step run again unapproved.
      if (step.error !== undefined) await this.#fail(entry.key, step.error).catch(ignoreConflict);
      const result = await lease.parallel.run(
        entry,
        () => this.#beginWithFiles(entry, effect),
        (permit) =>
          permit.status === "DONE" ? this.#replay(entry, permit) : this.#execute(step, entry, permit, work, classes),
      ).catch((error: unknown) => {
        // A second try is the same step. With a workspace it gets a number, so that a replay has the files of both.
        if (lease.hasUniqueNames && !numbered && !entry.isOnce && !entry.turn) names.unfinished.set(key, { name: step.name });
        throw error;
      });
      names.unfinished.delete(key);
      return this.#restore(entry.key, result, classes);
    } catch (error) {
      names.used.delete(key);
      throw error;
    } finally {
      names.running.delete(key);
    }
  }

  #onceInWorkspace({ key, isOnce, turn }: Work): OnceWork | undefined {
    return isOnce && turn ? new OnceWork(this.lease, key) : undefined;
  }

  /** If a user may have approved the step for other files, a failed try asks again. */
  async #beginWithFiles(entry: Work, effect: Api["StepEffect"]): Promise<Api["StepPermit"]> {
    await learnNaming(this.lease);
    const known = await this.#beginWithoutRequest(entry, effect);
    if (known) return known;
    const once = this.#onceInWorkspace(entry);
    const digest = once && entry.turn?.files().digest;
    if (once && digest && (await once.hasOtherFiles(digest))) {
      const permit = await this.#begin(entry.key, effect);
      if (permit.status === "DONE" || !(await once.mustAsk(digest))) return permit;
      await this.#fail(entry.key, OTHER_FILES);
    }
    return this.#begin(entry.key, effect);
  }

  /** Replays a step from the task's record, or lets a new one run, if the API need not be asked. */
  async #beginWithoutRequest({ key, turn }: Work, effect: Api["StepEffect"]): Promise<Api["StepPermit"] | undefined> {
    const { lease } = this;
    const recorded = await lease.recordedSteps?.take(key);
    // With a key for the gateway, a step may lead to requests that this SDK does not send.
    if (!recorded || turn || (recorded === "new" && (effect === "once" || lease.gatewayKey))) return undefined;
    await lease.flush();
    lease.throwIfEnded();
    const { task_id } = lease.task;
    if (recorded === "new") {
      return lease.unbegunSteps.add(key, effect) ? { task_id, key, status: "RUNNING", tries: 1 } : undefined;
    }
    lease.replayedSteps.push(key);
    return { ...recorded, task_id, status: "DONE" };
  }

  async #replay(entry: Work, permit: Api["StepPermit"]): Promise<unknown> {
    await entry.turn?.replay(`step "${entry.key}"`);
    await this.#onceInWorkspace(entry)?.warnUnlessSaved(permit.tries);
    return permit.result;
  }

  async #begin(name: string, effect: Api["StepEffect"]): Promise<Api["StepPermit"]> {
    const begin = (idempotencyKey?: string): Promise<Api["StepPermit"]> =>
      this.lease.send(route(name, "begin"), { effect }, { idempotencyKey });
    // The key tells a retried request from a second start.
    const key = effect === "once" ? crypto.randomUUID() : undefined;
    const permit = await this.lease.mayWait(() => begin(key));
    if (permit.status === "ASKED") this.lease.leave(`approval of step ${name}`);
    if (permit.status === "DONE") this.lease.replayedSteps.push(name);
    if (permit.streamed) this.lease.stream.replay(name);
    // A stored idempotent response has lost the order of the result's keys.
    return key && permit.status === "DONE" ? begin() : permit;
  }

  async #execute(
    step: NamedStep,
    entry: Work,
    { tries }: Api["StepPermit"],
    work: () => unknown,
    classes: readonly Class[],
  ): Promise<unknown> {
    try {
      const value = await (entry.turn ? entry.turn.record(work) : work());
      await this.lease.stream.flush();
      if (entry.interruption) throw entry.interruption;
      await this.#onceInWorkspace(entry)?.noteSaved(tries);
      return await this.#save(entry.key, value, classes);
    } catch (error) {
      step.error = describe(error);
      if (!gatewayRefusal(error)?.endedLease) {
        // The step's own error says more than a failure to record it.
        await this.#fail(entry.key, step.error).catch(() => undefined);
      }
      throw error;
    }
  }

  /** Returns the result as it is stored. */
  async #save(name: string, value: unknown, classes: readonly Class[]): Promise<unknown> {
    try {
      const result = recordStepResult(value, classes);
      const isSaved = await this.lease.unbegunSteps.save(name, result);
      if (!isSaved) await this.lease.persist(route(name, "complete"), { result });
      this.lease.unbegunSteps.confirmLease();
      return result;
    } catch (error) {
      if (!(error instanceof TypeError || error instanceof RangeError || hasStatus(error, 400, 413, 422))) throw error;
      const remedy = error instanceof TypeError ? ". Return only the data that you need" : "";
      throw new StepRefused(`the result of step "${name}" cannot be saved: ${error.message}${remedy}`);
    }
  }

  /** The first attempt also gets its result from the stored form, so that a replay gets the same. */
  #restore(name: string, stored: unknown, classes: readonly Class[]): unknown {
    try {
      return restoreStepResult(stored, classes);
    } catch (error) {
      throw this.lease.interrupt(new StepRefused(`step "${name}" cannot be replayed: ${asError(error).message}`));
    }
  }

  async #fail(name: string, error: string): Promise<void> {
    await this.lease.send(route(name, "fail"), { error });
  }
}

function route(name: string, action: string): string {
  return `steps/${encodeURIComponent(name)}/${action}`;
}

function ignoreConflict(error: unknown): void {
  if (!hasStatus(error, 409)) throw error;
}
