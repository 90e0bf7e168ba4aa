// Records and replays the changes that tools make to a framework's context, or to their receiver.
//
// A change cannot be attributed to one of several running calls. So whenever a call starts or ends,
// the changes so far become a patch that every running call stores. A replay applies each patch once.
import { hasCredential } from "./credential-names.js";
import { isMastra, mastraContext } from "./mastra.js";
import { show } from "./members.js";
import { Present } from "./present.js";
import { dataFilter, type Receiver } from "./receivers.js";
import { applyChanges, type Change, changedPaths, existingPaths, Snapshot } from "./snapshot.js";
import { describeStart, dueChanges, isUndone, type Start } from "./starting-values.js";
import { type Class, isObject, type Packed, type Path } from "./values.js";

export interface Patch {
  attempt: number;
  number: number;
  changes?: Packed;
  /** The state that the changes were made to. Older SDKs did not record it. */
  start?: Start;
  /** Why the changes could not be stored. */
  problem?: string;
  /** The fields of a receiver that it changes. */
  fields?: string[];
}

/** A receiver, as one attempt sees it. */
interface Own {
  receiver: Receiver;
  taskId: string;
  volatile: ReadonlySet<string>;
}

interface RunningCall {
  id: string;
  classes: readonly Class[];
  patches: Patch[];
}

/** Returns the application's state in a tool's second argument. */
export function contextIn(argument: unknown): object | undefined {
  if (!isObject(argument)) return undefined;
  if (isMastra(argument)) return mastraContext(argument);
  const { context, experimental_context: experimental } = argument as Record<string, unknown>;
  // The Vercel AI SDK, the OpenAI Agents SDK and LangChain keep their own state beside it.
  const isWrapper = ["toolCallId", "isToolApproved", "configurable", "toolCall"].some(
    (it) => it in argument,
  );
  return (isWrapper ? [context, experimental] : [argument]).find(isObject);
}

/** The contexts of one attempt. */
export class ToolContexts {
  readonly #contexts = new WeakMap<object, ToolContext>();
  readonly #requests = new Set<Promise<unknown>>();
  readonly #replays: { first: Patch; apply: () => void }[] = [];
  #patches = 0;

  constructor(
    private readonly attempt: number,
    private readonly started: number,
  ) {}

  of(root: object, own?: Own): ToolContext {
    const newPatch = () => ({ attempt: this.attempt, number: ++this.#patches });
    const context = this.#contexts.get(root) ?? new ToolContext(root, newPatch, this.started, own);
    this.#contexts.set(root, context);
    return context;
  }

  /** Schedules a replay from within a request that was passed to `inOrder`. */
  schedule(first: Patch, apply: () => void): void {
    this.#replays.push({ first, apply });
  }

  /** Awaits the verdicts of parallel calls, so that replays keep their order and precede new calls. */
  async inOrder<T>(request: Promise<T>): Promise<T> {
    const settled: Promise<unknown> = Promise.allSettled([request]).then(() =>
      this.#requests.delete(settled),
    );
    this.#requests.add(settled);
    while (this.#requests.size > 0) await Promise.all(this.#requests);
    for (const { apply } of this.#replays.splice(0).sort((a, b) => compare(a.first, b.first)))
      apply();
    return request;
  }
}

export class ToolContext {
  readonly #running = new Set<RunningCall>();
  readonly #applied = new Set<string>();
  /** By path, the latest patch that changed it, and the calls that made it in this attempt. */
  readonly #writes = new Map<string, { patch: Patch; calls: string[] }>();
  #snapshot: Snapshot | undefined;

  constructor(
    private readonly root: object,
    private readonly newPatch: () => Patch,
    private readonly started: number,
    private readonly own?: Own,
  ) {}

  /** Starts recording for a call. The returned function stops it and returns the call's patches. */
  watch(id: string, classes: readonly Class[]): () => Patch[] {
    const call = { id, classes, patches: [] };
    this.#between(() => this.#running.add(call));
    return () => {
      this.#between(() => this.#running.delete(call));
      return call.patches;
    };
  }

  /** Applies a call's patches, or throws. `within` has the ids of the enclosing calls. */
  replay(patches: Patch[], classes: readonly Class[], within: string[]): void {
    this.#between(() => {
      for (const patch of patches) {
        if (this.#applied.has(idOf(patch))) continue;
        try {
          this.#apply(patch, patches, classes, within);
        } catch (error) {
          if (!this.#isNeedless(patch)) throw error;
          this.#add(patch, [], []);
        }
        this.#applied.add(idOf(patch));
      }
    });
  }

  #apply(patch: Patch, patches: Patch[], classes: readonly Class[], within: string[]): void {
    if (!patch.changes) throw new TypeError(patch.problem);
    const paths = changedPaths(patch.changes);
    for (const path of paths) {
      const last = this.#writes.get(show(path));
      if (!last || patches.includes(last.patch) || last.calls.some((it) => within.includes(it))) continue;
      if (compare(last.patch, patch) > 0) throw new TypeError(`a later call has changed ${show(path)}`);
    }
    const due = patch.start && dueChanges(this.root, paths, patch.start, new Present(this.started));
    applyChanges(this.root, patch.changes, classes, due);
    if (patch.start) this.#remember(patch, paths, patch.start);
    this.#add(patch, paths, []);
  }

  /** Whether a receiver has outlived the patch's attempt with its changes, or they are volatile by now. */
  #isNeedless(patch: Patch): boolean {
    if (!this.own) return false;
    const { receiver, taskId, volatile } = this.own;
    const isVolatile = (field: string) => ["this", field, `this.${field}`].some((it) => volatile.has(it));
    return receiver.has(`${taskId} ${idOf(patch)}`) || (patch.fields?.every(isVolatile) ?? false);
  }

  #remember(patch: Patch, paths: Path[], start: Start): void {
    // The function outlives the attempt, so it must not hold this object.
    this.own?.receiver.remember(`${this.own.taskId} ${idOf(patch)}`, isKept(this.root, paths, start, this.started));
  }

  /** Ends the current patch, runs `action`, and starts the next patch. */
  #between(action: () => unknown): void {
    const changes = this.#snapshot?.changes() ?? [];
    if (this.#snapshot && changes.length > 0) this.#record(this.#snapshot, changes);
    try {
      action();
    } finally {
      const filter = this.own && dataFilter(this.own.volatile, this.#classes());
      this.#snapshot = this.#running.size > 0 ? new Snapshot(this.root, filter) : undefined;
      this.own?.receiver.use(this, this.#running.size > 0);
    }
  }

  #classes(): Class[] {
    return [...this.#running].flatMap((it) => it.classes);
  }

  #record(snapshot: Snapshot, changes: Change[]): void {
    const [patch, classes, present] = [this.newPatch(), this.#classes(), new Present(this.started)];
    const paths = changes.map(([path]) => path);
    if (this.own) {
      patch.fields = [...new Set(paths.map(([, field]) => (typeof field === "string" ? field : "#private")))];
      this.#remember(patch, paths, describeStart(snapshot, changes, [], present));
    }
    try {
      if (this.own?.receiver.isShared(this)) throw new TypeError("another task used the object at the same time");
      const packed = snapshot.pack(changes, classes);
      if (this.own && hasCredential(JSON.stringify(packed.json))) throw new TypeError("a credential is never stored");
      patch.start = describeStart(snapshot, changes, existingPaths(packed, classes), present);
      patch.changes = packed;
    } catch (error) {
      const subject = patch.fields?.map((it) => `this.${it}`).join(", ") ?? "the context";
      patch.problem = `it changed ${subject}, and ${(error as Error).message}`;
    }
    this.#add(patch, paths, [...this.#running].map((it) => it.id));
  }

  #add(patch: Patch, paths: Path[], calls: string[]): void {
    for (const call of this.#running) call.patches.push(patch);
    for (const path of paths) this.#writes.set(show(path), { patch, calls });
  }
}

function compare(a: Patch, b: Patch): number {
  return a.attempt - b.attempt || a.number - b.number;
}

function idOf({ attempt, number }: Patch): string {
  return `${attempt} ${number}`;
}

function isKept(root: object, paths: Path[], start: Start, started: number): () => boolean {
  return () => !isUndone(root, paths, start, new Present(started));
}
