// The files that have changed since the last tool call. With these, the API names the files in
// which two attempts differ.
import { type Change, identity } from "./change.js";
import { hashOf, toText } from "./disk.js";
import { isInGit } from "./git.js";
import type { Tree } from "./tree.js";

const MAX_PATHS = 200;

export class ChangedFiles {
  readonly #identities = new Map<string, string>();
  #reportedHeads: Map<string, string> | undefined;

  constructor(private readonly tree: Tree) {}

  add(changes: Change[]): void {
    for (const { path, before, after } of changes) {
      if ((after ?? before)?.type !== "dir" && !isInGit(path)) this.#identities.set(path, identity(after));
    }
  }

  hashes(): Record<string, string> {
    const heads = [...this.tree.heads].filter(([path, head]) => head !== this.#reportedHeads?.get(path));
    const isSummary = !this.#reportedHeads && heads.length + this.#identities.size > MAX_PATHS;
    const entries = [...heads, ...(isSummary ? this.tree.summary() : this.#identities)].slice(0, MAX_PATHS);
    return Object.fromEntries(entries.map(([path, text]) => [toText(path), text && hashOf(text).slice(0, 12)]));
  }

  /** Notes that a call has been recorded with the hashes so far. */
  reset(): void {
    this.#identities.clear();
    this.#reportedHeads = this.tree.heads;
  }
}
