import { isSameJson } from "@/lib/json";

/** What differs from before: what is left out of a change stays as it is, whoever changed it meanwhile. */
export function changesOf<V extends object>(before: V, after: V): Partial<V> {
  const names = Object.keys(after) as (keyof V)[];
  const changed = names.filter((name) => !isSameJson(before[name], after[name]));
  return Object.fromEntries(changed.map((name) => [name, after[name]])) as Partial<V>;
}

/** The names that are there no more. */
export function removedFrom(before: object, after: object): string[] {
  return Object.keys(before).filter((name) => !Object.hasOwn(after, name));
}
