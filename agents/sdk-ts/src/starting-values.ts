// Checks that a replayed change meets the values and list items that it was made to.
import { type Reading, textsOf } from "./context-data.js";
import { memberOf, membersOf, objectAt, show } from "./members.js";
import type { Present } from "./present.js";
import type { Change, Snapshot } from "./snapshot.js";
import { isObject, type Path } from "./values.js";

export interface Start {
  /** For each change, the checksums of the value that it replaced and of the one that it left. */
  values: [before: string, after: string][];
  /** The items of lists that the changes are inside. */
  items: Item[];
  /** The items of lists that the changes put in another place. */
  sources: Item[];
}

/** An item's path, the length of its list, and the checksums of its unchanged members. */
type Item = [path: Path, length: number, members: Record<string, string>];

const MAX_MEMBERS = 20;

/** A context differs from the one that a change was made to. */
export class OtherStart extends TypeError {}

/** @param sources the paths of the context's objects that the changes refer to. */
export function describeStart(
  snapshot: Snapshot,
  changes: Change[],
  sources: Path[],
  present: Present,
): Start {
  const then = { present, read: snapshot.membersOf };

  function itemsAlong(paths: Path[]): Item[] {
    const prefixes = paths.flatMap((path) => path.map((_, at) => path.slice(0, at + 1)));
    return [...new Map(prefixes.map((it) => [JSON.stringify(it), it])).values()].flatMap((path) => {
      const [list, item] = [snapshot.valueAt(path.slice(0, -1)), snapshot.valueAt(path) as object];
      if (!Array.isArray(list)) return [];
      const now = scalarsOf(item, { present });
      const kept = [...scalarsOf(item, then)].filter(([key, it]) => Object.is(now.get(key), it));
      const members = kept.slice(0, MAX_MEMBERS).map(([key, it]) => [key, checksums(it, then)]);
      return [[path, then.read(list).get("length"), Object.fromEntries(members)] as Item];
    });
  }

  // The values already cover an item that was replaced.
  const replaced = new Set(changes.map(([path]) => JSON.stringify(path)));
  return {
    values: changes.map(([path, value]) => [
      checksums(snapshot.valueAt(path), then),
      checksums(value, { present }),
    ]),
    items: itemsAlong(changes.map(([path]) => path.slice(0, -1))),
    sources: itemsAlong(sources.filter((it) => !replaced.has(JSON.stringify(it)))),
  };
}

/**
 * Returns for each change whether it still has to be made: a context that was saved and loaded
 * again already has it. Throws if a change would meet another value or another item.
 */
export function dueChanges(root: object, paths: Path[], start: Start, present: Present): boolean[] {
  for (const item of start.items) checkItem(root, item, present);
  const states = paths.map((path, at) => {
    const found = checksums(memberOf(objectAt(root, path.slice(0, -1)), path.at(-1)), { present });
    const [isDue = false, isMade = false] = start.values[at]?.map((it) => fit(it, found)) ?? [];
    if (isDue || isMade) return { isDue, isMade };
    throw new OtherStart(`it changed ${show(path)}, which now starts from another value`);
  });
  const isSaved = states.every((it) => it.isMade) && states.some((it) => !it.isDue);
  if (!isSaved) for (const item of start.sources) checkItem(root, item, present);
  return states.map((it) => it.isDue && !isSaved);
}

/** Returns the start of some changes, by position. Only the list items on their paths are checked. */
export function partOf(start: Start, paths: Path[], positions: number[]): Start {
  const isUsed = ([item]: Item) => positions.some((at) => item.every((key, depth) => key === paths[at]?.[depth]));
  const values = start.values.filter((_, at) => positions.includes(at));
  return { values, items: start.items.filter(isUsed), sources: start.sources };
}

/** Returns whether any of the changes is undone: its place is gone, or has the value that it replaced. */
export function isUndone(root: object, paths: Path[], { values }: Start, present: Present): boolean {
  return paths.some((path, at) => {
    const [before = "", after = ""] = values[at] ?? [];
    try {
      const [holder, key] = [objectAt(root, path.slice(0, -1)), path.at(-1)];
      const value = typeof key === "symbol" ? membersOf(holder).get(key) : memberOf(holder, key);
      const found = checksums(value, { present });
      return fit(before, found) && !fit(after, found);
    } catch {
      return true;
    }
  });
}

/** Later calls may have changed some members, so the item only has to be the best match. */
function checkItem(root: object, [path, length, members]: Item, present: Present): void {
  const differences = (item: unknown): string[] => {
    const found = isObject(item) ? scalarsOf(item, { present }) : undefined;
    return Object.entries(members)
      .filter(([key, it]) => !fit(it, checksums(found?.get(key), { present })))
      .map(([key]) => key);
  };
  const own = differences(objectAt(root, path));
  if (own.length === 0) return;
  const list = Object.values(objectAt(root, path.slice(0, -1)));
  const hasMoved =
    own.length === Object.keys(members).length ||
    own.some((key) => key === "id" || key === "_id") ||
    list.length !== length ||
    list.some((it) => differences(it).length < own.length);
  if (hasMoved) throw new OtherStart(`it used ${show(path)}, which is now another item of its list`);
}

/** Returns the scalar members of an item, and then those of the objects directly inside it. */
function scalarsOf(item: object, { read = membersOf }: Reading): Map<string, unknown> {
  const named = (object: object, prefix: string) =>
    [...read(object)].map(([key, it]) => [isObject(key) ? prefix : prefix + String(key), it] as const);
  const own = named(item, "");
  const nested = own.flatMap(([key, it]) => (isObject(it) ? named(it, `${key}.`) : []));
  return new Map([...own, ...nested].filter(([, it]) => !isObject(it)));
}

/** Returns a value's checksum, and a second one without the current time if it has it. */
function checksums(value: unknown, reading: Reading): string {
  return [...new Set(textsOf(value, reading))].map(checksum).join(" ");
}

function fit(one: string, other: string): boolean {
  return one.split(" ").some((it) => other.split(" ").includes(it));
}

/** FNV-1a, because a replay is synchronous and the web's SHA-256 is not. */
function checksum(text: string): string {
  let sum = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) sum = Math.imul(sum ^ text.charCodeAt(at), 0x01000193);
  return (sum >>> 0).toString(36);
}
