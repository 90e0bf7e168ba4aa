// One call of a function tool in a task: asks the API whether it runs, and records its outcome.
import { digestsOf, type Fields, fieldsIn } from "./context-fields.js";
import { isEffect, needsEffect } from "./effects.js";
import { hasStatus, isLeaseGone, StepRefused, TaskStopped, ToolRejected } from "./errors.js";
import type { Lease } from "./lease.js";
import { errorClasses, hadNoEffect } from "./no-effect.js";
import { outcomeOfError } from "./outcome.js";
import { AheadOfReplay, Busy, type Work } from "./parallel.js";
import { Present } from "./present.js";
import type { Receiver } from "./receivers.js";
import { backoff, sleep } from "./runtime.js";
import type { Api } from "./schema.js";
import { learnNaming } from "./step-names.js";
import type { Task } from "./task.js";
import { beginCall, type Effects, finishCall, type Permit, type ToolRequest, yieldCall } from "./tool-api.js";
import { OtherStart } from "./starting-values.js";
import { contextIn, type Patch, type ToolContext } from "./tool-contexts.js";
import {
  argumentsText,
  asError,
  recordError,
  recordProblem,
  recordResult,
  restoreError,
  restoreResult,
  type ToolRecord,
} from "./tool-record.js";
import { type Class, restoredClasses } from "./values.js";
import { OnceWork, warnOfLostChanges } from "./workspace/once-work.js";
import { OPEN_FIRST } from "./workspace/slot.js";
import type { FileEvent } from "./workspace/workspace.js";

export interface ToolOptions<Input = unknown> {
  /**
   * `pure` if the tool only reads, `idempotent` if running it twice does no harm, or `once` if it
   * must not be repeated. Required, unless the tool has `approval`.
   */
  effect?: Api["StepEffect"];
  /** Whether a call needs approval, or a function that decides. Either implies `once`. */
  approval?: boolean | ((input: Input) => boolean | PromiseLike<boolean>);
  /** `customer` asks the task's customer instead of a supervisor. It needs `approval`. */
  approver?: "customer";
  /** With `approver`: returns the text that the customer confirms. It is cut at 300 characters. */
  question?: (input: Input) => string | PromiseLike<string>;
  /** Seconds to wait in place for a decision before the task is suspended. The default is 0. */
  wait?: number;
  /** False runs the tool in every attempt. Use it for tools that only read or set state. */
  replay?: boolean;
  /** Its results are untrusted input, such as web pages. After one, `once` calls need approval. */
  untrusted?: boolean;
  /** False replays its calls, and keeps their approvals, even if the workspace has other files. */
  workspace?: boolean;
  /** The classes whose instances are restored in the result and in changes to the context. */
  classes?: readonly Class[];
  /** Errors of these classes mean that the tool did nothing, as `NoEffect` does. Adds to the agent's. */
  noEffectErrors?: readonly Class[];
  /**
   * The arguments that identify the effect of a `once` tool, such as `["invoice"]` or `["payment.invoice"]`.
   * Nobody is asked whether a call repeats an earlier one that had other values there.
   */
  identifiedBy?: readonly string[];
  /** The default is the task that is current at each call. */
  task?: Task;
}

type Settings = Required<Omit<ToolOptions, "approval" | "approver" | "question" | "task">> &
  Pick<ToolOptions, "approver">;

const MAX_WAIT_SECONDS = 86_400;
const MAX_REPLAYED_STEPS = 1000;

/** Validates a tool's options and fills in the defaults. `shared` is the agent's `noEffectErrors`. */
export function toolSettings(name: string, options: ToolOptions<never>, shared: readonly Class[]): Settings {
  const { wait = 0, replay = true, untrusted = false, workspace = true } = options;
  const effect = options.approval ? "once" : options.effect;
  if (effect === undefined) throw new TypeError(`${needsEffect(`tool ${name}`)}. approval: true implies once`);
  if (!isEffect(effect)) throw new TypeError("effect must be pure, idempotent or once");
  if (!Number.isFinite(wait) || wait < 0 || wait > MAX_WAIT_SECONDS) {
    throw new RangeError(`wait must be a number of seconds from 0 to ${MAX_WAIT_SECONDS}`);
  }
  if (typeof replay !== "boolean") throw new TypeError("replay must be true or false");
  if (typeof untrusted !== "boolean") throw new TypeError("untrusted must be true or false");
  if (typeof workspace !== "boolean") throw new TypeError("workspace must be true or false");
  if (!replay && effect === "once") {
    throw new TypeError("replay: false cannot be combined with approval or the effect once");
  }
  const classes = restoredClasses(options.classes);
  const approver: unknown = options.approver;
  if (approver !== undefined && (approver !== "customer" || !options.approval)) {
    throw new TypeError('approver must be "customer", together with the option approval');
  }
  if (options.question !== undefined && (typeof options.question !== "function" || !approver)) {
    throw new TypeError("question must be a function, together with the option approver");
  }
  const { identifiedBy = [] } = options;
  if (!(identifiedBy instanceof Array && identifiedBy.every((it) => typeof it === "string" && it !== ""))) {
    throw new TypeError("identifiedBy must be an array of names of arguments");
  }
  const noEffectErrors = [...errorClasses(options.noEffectErrors), ...shared];
  const settings = { effect, replay, untrusted, workspace, classes, noEffectErrors, identifiedBy };
  return { ...settings, wait: Math.ceil(wait), approver };
}

export class ToolCall {
  readonly #request: ToolRequest;
  readonly #classes: readonly Class[];
  readonly #noEffectErrors: readonly Class[];
  readonly #comparesFiles: boolean;
  readonly #context: ToolContext | undefined;
  /** The object whose method the tool is called as. */
  readonly #own: ToolContext | undefined;
  readonly #readFields: () => Fields;
  /** The fields of the context when the call was made. */
  readonly #fields: Fields;
  readonly #work: Work = {
    key: "",
    steps: [],
    yield: () => yieldCall(this.#lease, this.#work.key),
  };
  readonly #lease: Lease;

  constructor(
    lease: Lease,
    {
      classes,
      noEffectErrors,
      workspace,
      identifiedBy,
      ...call
    }: Settings & { tool: string; approval: boolean; question?: string },
    [input, context]: unknown[],
    volatile: ReadonlySet<string>,
    receiver: Receiver | undefined,
  ) {
    const text = argumentsText(input);
    const occurrence = lease.nextOccurrence(`${call.tool} ${text}`);
    this.#lease = lease;
    this.#work.isOnce = call.effect === "once";
    this.#classes = classes;
    this.#noEffectErrors = noEffectErrors;
    this.#comparesFiles = workspace;
    const root = call.replay ? contextIn(context) : undefined;
    this.#context = root && lease.contexts.of(root);
    if (call.replay && receiver && receiver.root.this !== root) {
      receiver.noteTask(lease.task.task_id);
      this.#own = lease.contexts.of(receiver.root, { receiver, taskId: lease.task.task_id, volatile });
    }
    this.#readFields = () =>
      fieldsIn(call.replay ? context : undefined, volatile, classes, new Present(lease.started, { keepsDates: true }));
    this.#fields = this.#readFields();
    this.#request = {
      ...call,
      approver: call.approval ? call.approver : undefined,
      arguments: text,
      identified_by: unlessEmpty([...identifiedBy]),
      occurrence,
      within: unlessEmpty(lease.parallel.enclosing().map((it) => it.key)),
      replayed_steps: unlessEmpty(lease.replayedSteps.slice(-MAX_REPLAYED_STEPS)),
    };
  }

  run(work: () => unknown): Promise<unknown> {
    return this.#lease.parallel.run(
      this.#work,
      () => this.#begin(),
      (permit) => (permit.verdict === "run" ? this.#execute(work) : this.#replay(permit)),
    );
  }

  async #begin(): Promise<Permit> {
    const [lease, { tool }] = [this.#lease, this.#request];
    this.#work.waitsInPlace = Boolean(this.#request.wait);
    let permit = await this.#ask();
    for (let poll = 0; permit.verdict === "pending"; poll++) {
      if (!permit.approval_id) throw new AheadOfReplay(`tool ${tool} waits for the replay of parallel calls`);
      this.#work.waitsInPlace = true;
      this.#work.turn?.giveUp();
      await sleep(Math.min(backoff(poll), 2), lease.signal);
      await this.#work.turn?.take();
      const isQuestion = !permit.call_id;
      if (lease.stopping.aborted || lease.stopReason !== undefined) {
        // Inside a step the task cannot be suspended. The next attempt finds the same question.
        if (isQuestion && lease.parallel.enclosing().some((it) => !it.yield)) {
          throw lease.interrupt(new TaskStopped("the agent is stopping"));
        }
        // Without `wait`, the API suspends the task on the same approval.
        delete this.#request.wait;
      }
      permit = await this.#ask().catch((error: unknown) => {
        // The answer "other work" requeues the task.
        if (isQuestion && isLeaseGone(error)) lease.leave("its next attempt");
        throw error;
      });
    }
    this.#work.waitsInPlace = false;
    this.#work.key = permit.call_id ?? "";
    this.#work.identity = `${tool} ${this.#request.arguments} ${permit.occurrence}`;
    if (permit.verdict === "waiting") {
      if (permit.error) lease.logger.warn(`task ${lease.task.task_id} failed: ${permit.error}`);
      lease.leave(`approval of tool ${tool}`);
    }
    if (permit.verdict === "rejected") throw new ToolRejected(permit.error ?? "");
    if (permit.verdict === "busy") {
      throw new Busy(
        `tool ${tool} needs approval, but the task cannot wait while a step or another tool ` +
          "call is unfinished. Call it outside of steps",
      );
    }
    if (permit.streamed) lease.stream.replay(this.#work.key);
    return permit;
  }

  /** A call that was recorded with other files may have run after a parallel one, which then goes first. */
  async #ask(): Promise<Permit> {
    const { turn } = this.#work;
    if (!turn || !this.#comparesFiles) return this.#send();
    for (let patient = true; ; patient = await turn.standAside()) {
      this.#request.files = { ...turn.files(), patient };
      const permit = await this.#send();
      if (["run", "replay"].includes(permit.verdict)) turn.noteFilesRecorded();
      if (permit.verdict !== "other_files") return permit;
    }
  }

  async #send(): Promise<Permit> {
    const lease = this.#lease;
    const request = async (): Promise<Permit> => {
      const [digests] = await Promise.all([digestsOf([...this.#fields]), lease.flush(), learnNaming(lease)]);
      lease.throwIfEnded();
      const permit = await beginCall(lease, this.#request, digests);
      const { extra } = permit;
      if (extra.patches && !this.#context) extra.problem = "it changed a context, and this call has none";
      if (extra.ownPatches && !this.#own) extra.problem = "it changed this, and this call is not a method's";
      this.#scheduleChanges(this.#context, extra.patches);
      this.#scheduleChanges(this.#own, extra.ownPatches);
      return permit;
    };
    try {
      return await ((this.#context ?? this.#own) ? lease.contexts.inOrder(request()) : request());
    } catch (error) {
      this.#interrupts(error);
      throw error;
    }
  }

  #scheduleChanges(context: ToolContext | undefined, patches: Patch[] | undefined): void {
    if (!context || !patches?.[0]) return;
    this.#lease.contexts.schedule(patches[0], () => {
      try {
        context.replay(patches, this.#classes, this.#request.within ?? []);
      } catch (error) {
        // This may run in a parallel call, which must not start with a wrong context.
        this.#lease.interruption ??= this.#cannotReplay(error, context === this.#own);
      }
    });
  }

  async #replay(record: ToolRecord): Promise<unknown> {
    this.#lease.throwIfEnded();
    // A later step with the same key must not get the result of one inside this call.
    for (const name of record.extra.steps ?? []) {
      this.#lease.stepNames.taken.add(name);
      for (const outer of this.#lease.parallel.enclosing()) outer.steps?.push(name);
    }
    let value: unknown;
    try {
      value = restoreResult(record, this.#classes);
    } catch (error) {
      throw this.#lease.interrupt(this.#cannotReplay(error));
    }
    if (record.extra.files) await this.#replayFiles(record.extra.files);
    else if (this.#work.turn) await this.#replayUnrecorded();
    if (typeof record.error === "string") throw restoreError(record, this.#classes);
    return value;
  }

  #once(): OnceWork | undefined {
    const { isOnce, identity } = this.#work;
    return isOnce && identity ? new OnceWork(this.#lease, identity) : undefined;
  }

  async #replayUnrecorded(): Promise<void> {
    warnOfLostChanges(this.#lease, `tool ${this.#request.tool}`);
    await this.#replayFiles((await this.#once()?.failedChanges()) ?? []);
  }

  async #noteFailure(files: FileEvent[]): Promise<void> {
    const changes = files.filter((it) => typeof it === "string");
    if (changes.length > 0) await this.#once()?.failedChanges(changes);
  }

  async #replayFiles(events: FileEvent[]): Promise<void> {
    const [{ turn }, subject] = [this.#work, `tool ${this.#request.tool}`];
    const changes = events.filter((it) => typeof it === "string");
    if (!turn && changes.length > 0) {
      const message = `${subject} changed the workspace, which is not open: ${OPEN_FIRST}`;
      throw this.#lease.interrupt(new StepRefused(message));
    }
    await turn?.replay(subject, this.#comparesFiles ? events : changes);
  }

  #cannotReplay(cause: unknown, isOwn = false): Error {
    let remedy =
      cause instanceof OtherStart
        ? `Create the ${isOwn ? "object" : "context"} inside the handler, so that each attempt starts from the ` +
          "same values. If it already is, make this change in a tool with replay: false"
        : "If the tool only reads or sets state, give it replay: false. Otherwise move its side " +
          "effect into a tool that returns plain data";
    if (isOwn) remedy += ". If the task does not depend on the field, list it in the agent's option volatile";
    return new StepRefused(`tool ${this.#request.tool} cannot be replayed: ${asError(cause).message}. ${remedy}`);
  }

  async #execute(work: () => unknown): Promise<unknown> {
    if (this.#context ?? this.#own) this.#lease.throwIfEnded();
    const isPure = this.#request.effect === "pure";
    const [stop, stopOwn] = [this.#context, this.#own].map((it) => it?.watch(this.#work.key, this.#classes, isPure));
    let value: unknown;
    let error: Error | undefined;
    const files: FileEvent[] = [];
    try {
      value = await (this.#work.turn ? this.#work.turn.record(work, files) : work());
    } catch (thrown) {
      this.#interrupts(thrown);
      error = asError(thrown);
    }
    const [patches, ownPatches] = [stop, stopOwn].map((it) => unlessEmpty(it?.() ?? []));
    if (this.#work.interruption) throw this.#work.interruption;
    const record = error ? recordError(error, this.#classes) : recordResult(value, this.#classes);
    record.extra.patches = patches;
    record.extra.ownPatches = ownPatches;
    record.extra.files = this.#work.turn && files;
    record.extra.steps = unlessEmpty(this.#work.steps ?? []);
    const changed = [...(patches ? this.#readFields() : [])].filter(
      ([name, [exact]]) => exact !== this.#fields.get(name)?.[0],
    );
    const effects: Effects = { context: await digestsOf(changed) };
    if (error) {
      if (this.#work.isOnce && hadNoEffect(error, this.#noEffectErrors)) effects.had_no_effect = true;
      // The tool's own error says more than a failure to record it.
      await this.#noteFailure(files).catch(() => undefined);
      await this.#finish(record, effects).catch(() => undefined);
      throw record.error === error.message ? error : restoreError(record, this.#classes);
    }
    await this.#finish(record, effects);
    const isReplayed = this.#request.replay && record.extra.problem === undefined;
    return isReplayed ? restoreResult(record, this.#classes) : value;
  }

  async #finish(record: ToolRecord, effects: Effects): Promise<void> {
    const finish = () => finishCall(this.#lease, this.#work.key, record, effects);
    await this.#lease.stream.flush();
    try {
      await finish();
    } catch (error) {
      if (!(error instanceof RangeError || hasStatus(error, 400, 413, 422))) throw error;
      Object.assign(record, recordProblem(error));
      await finish();
    }
    const { patches = [], ownPatches = [] } = record.extra;
    const unstored = [...patches, ...ownPatches].find((it) => it.problem);
    const problem = record.extra.problem ?? unstored?.problem;
    if (problem && this.#request.replay) {
      this.#lease.logger.warn(this.#cannotReplay(problem, unstored?.fields !== undefined).message);
    }
  }

  /** Notes an error that requeues or suspends the task. A framework would hand it to the model. */
  #interrupts(error: unknown): void {
    if (outcomeOfError(error)?.action !== "report-failure") this.#lease.interrupt(asError(error));
  }
}

function unlessEmpty<T>(items: T[]): T[] | undefined {
  return items.length > 0 ? items : undefined;
}
