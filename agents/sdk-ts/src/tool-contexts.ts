// Records and replays the changes that tools make to a framework's context, or to their receiver.
//
// A change cannot be attributed to one of several running calls. So whenever a call starts or ends,
// the changes so far become a patch that every running call stores. A replay applies each patch once.
import { hasCredential } from "./credential-names.js";
import { isMastra, mastraContext } from "./mastra.js";
import { objectAt, show } from "./members.js";
import { Present } from "./present.js";
import { dataFilter, type Receiver } from "./receivers.js";
import { applyChanges, type Change, changedPaths, existingPaths, Snapshot } from "./snapshot.js";
import { describeStart, dueChanges, isUndone, partOf, type Start } from "./starting-values.js";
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
  /** Whether only `pure` tools made these changes to a receiver. */
  pure?: boolean;
  /** Whether another task had used the receiver. */
  shared?: boolean;
  /** The positions of the changes to a receiver's numbers. */
  numbers?: number[];
  /** The positions of the changes that assign a field or a map's entry, and do not count. */
  assignments?: number[];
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
  isPure: boolean;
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
  watch(id: string, classes: readonly Class[], isPure: boolean): () => Patch[] {
    const call = { id, classes, isPure, patches: [] };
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
    const due = patch.start && this.#due(patch, paths, patch.start);
    applyChanges(this.root, patch.changes, classes, due);
    if (patch.start) this.#remember(patch, paths, patch.start);
    this.#add(patch, paths, []);
  }

  /** Like `dueChanges`, but a receiver's counters and assigned fields may start from other values. */
  #due(patch: Patch, paths: Path[], start: Start): boolean[] {
    const present = new Present(this.started);
    const isShared = patch.shared === true || this.own?.receiver.servesSeveralTasks === true;
    try {
      return dueChanges(this.root, paths, start, present);
    } catch (error) {
      if (!this.own || (isShared ? this.#isVolatile(patch) : this.#isNeedless(patch))) throw error;
    }
    const due = paths.map(() => false);
    const [numbers = [], assignments = []] = [patch.numbers, isShared ? patch.assignments : []];
    // Each of these stands alone. A field's other changes go together, or a list would have a hole.
    const groups = Map.groupBy(paths.keys(), (at) =>
      numbers.includes(at) || assignments.includes(at) ? at : String(paths[at]?.[1]),
    );
    for (const [group, positions] of groups) {
      const [part, places] = [partOf(start, paths, positions), paths.filter((_, at) => positions.includes(at))];
      const isAlone = typeof group === "number";
      let found: boolean[];
      try {
        found = dueChanges(this.root, places, part, present);
      } catch (error) {
        // Another task's value must not take the place of the one that this call assigned. And a
        // replayed step has not counted, so a task's own number gets the value that the call left.
        const isSet = isAlone && (isShared ? assignments.includes(group) : patch.pure);
        const isSharedCounter = isAlone && isShared && !places.some((it) => this.#namesTask(it));
        if (!isSet && (isSharedCounter || this.#isNeedless(patch))) continue;
        if (!isSet) throw error;
        dueChanges(this.root, [], part, present); // Its item of a list must still be in place.
        found = [true];
      }
      for (const [index, at] of positions.entries()) due[at] = found[index] === true;
    }
    return due;
  }

  /** Whether a place has the task's id in its path, and so is the task's even in a shared object. */
  #namesTask(path: Path): boolean {
    const id = this.own?.taskId;
    return id !== undefined && path.some((it) => typeof it === "string" && it.includes(id));
  }

  /** Whether a receiver has outlived the patch's attempt with its changes, or they are volatile by now. */
  #isNeedless(patch: Patch): boolean {
    return this.own?.receiver.has(`${this.own.taskId} ${idOf(patch)}`) === true || this.#isVolatile(patch);
  }

  #isVolatile({ fields }: Patch): boolean {
    const isListed = (field: string) => ["this", field, `this.${field}`].some((it) => this.own?.volatile.has(it));
    return fields?.every(isListed) ?? false;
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
      patch.pure = [...this.#running].every((it) => it.isPure);
      patch.shared = this.own.receiver.servesSeveralTasks;
      const positions = (test: (change: Change) => boolean) =>
        changes.flatMap((it, at) => (setsMember(this.root, it) && test(it) ? [at] : []));
      patch.numbers = positions(([, value]) => typeof value === "number" || typeof value === "bigint");
      patch.assignments = this.own.receiver.isShared(this) ? [] : positions((it) => !counts(snapshot, it));
      this.#remember(patch, paths, describeStart(snapshot, changes, [], present));
    }
    try {
      if (this.own?.receiver.isShared(this) && patch.numbers?.length !== changes.length) {
        throw new TypeError("another task used the object at the same time");
      }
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

/** Returns whether a change adds 1 to a number, or takes 1 from it. */
function counts(snapshot: Snapshot, [path, value]: Change): boolean {
  const before = snapshot.valueAt(path);
  const isNumber = [before, value].every((it) => typeof it === "number" || typeof it === "bigint");
  return isNumber && Math.abs(Number(value) - Number(before)) === 1;
}

/** Returns whether a change is to a field or a map's entry. */
function setsMember(root: object, [path]: Change): boolean {
  try {
    const holder = objectAt(root, path.slice(0, -1));
    return !(Array.isArray(holder) || holder instanceof Set);
  } catch {
    return false; // The call has also moved its holder.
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
