// Records and replays the changes that tools make to a framework's context.
//
// A change cannot be attributed to one of several running calls. So whenever a call starts or ends,
// the changes so far become a patch that every running call stores. A replay applies each patch once.
import { isMastra, mastraContext } from "./mastra.js";
import { show } from "./members.js";
import { Present } from "./present.js";
import { applyChanges, changedPaths, existingPaths, Snapshot } from "./snapshot.js";
import { describeStart, dueChanges, type Start } from "./starting-values.js";
import { type Class, isObject, type Packed, type Path } from "./values.js";

export interface Patch {
  attempt: number;
  number: number;
  changes?: Packed;
  /** The state that the changes were made to. Older SDKs did not record it. */
  start?: Start;
  /** Why the changes could not be stored. */
  problem?: string;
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

  of(root: object): ToolContext {
    const newPatch = () => ({ attempt: this.attempt, number: ++this.#patches });
    const context = this.#contexts.get(root) ?? new ToolContext(root, newPatch, this.started);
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

class ToolContext {
  readonly #running = new Set<RunningCall>();
  readonly #applied = new Set<string>();
  /** By path, the latest patch that changed it, and the calls that made it in this attempt. */
  readonly #writes = new Map<string, { patch: Patch; calls: string[] }>();
  #snapshot: Snapshot | undefined;

  constructor(
    private readonly root: object,
    private readonly newPatch: () => Patch,
    private readonly started: number,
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
        if (!patch.changes) throw new TypeError(patch.problem);
        const id = `${patch.attempt} ${patch.number}`;
        if (this.#applied.has(id)) continue;
        this.#applied.add(id);
        const paths = changedPaths(patch.changes);
        for (const path of paths) {
          const last = this.#writes.get(show(path));
          if (!last || patches.includes(last.patch) || last.calls.some((it) => within.includes(it)))
            continue;
          if (compare(last.patch, patch) > 0)
            throw new TypeError(`a later call has changed ${show(path)}`);
        }
        const present = new Present(this.started);
        const due = patch.start && dueChanges(this.root, paths, patch.start, present);
        applyChanges(this.root, patch.changes, classes, due);
        this.#add(patch, paths, []);
      }
    });
  }

  /** Ends the current patch, runs `action`, and starts the next patch. */
  #between(action: () => unknown): void {
    const snapshot = this.#snapshot;
    const changes = snapshot?.changes() ?? [];
    if (snapshot && changes.length > 0) {
      const [patch, calls] = [this.newPatch(), [...this.#running]];
      try {
        const classes = calls.flatMap((it) => it.classes);
        const packed = snapshot.pack(changes, classes);
        const sources = existingPaths(packed, classes);
        patch.start = describeStart(snapshot, changes, sources, new Present(this.started));
        patch.changes = packed;
      } catch (error) {
        patch.problem = `it changed the context, and ${(error as Error).message}`;
      }
      this.#add(
        patch,
        changes.map(([path]) => path),
        calls.map((it) => it.id),
      );
    }
    try {
      action();
    } finally {
      this.#snapshot = this.#running.size > 0 ? new Snapshot(this.root) : undefined;
    }
  }

  #add(patch: Patch, paths: Path[], calls: string[]): void {
    for (const call of this.#running) call.patches.push(patch);
    for (const path of paths) this.#writes.set(show(path), { patch, calls });
  }
}

function compare(a: Patch, b: Patch): number {
  return a.attempt - b.attempt || a.number - b.number;
}
