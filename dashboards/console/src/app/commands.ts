import { useEffect, useId, useMemo, useSyncExternalStore } from "react";
import { type Need, useCan } from "@/api/roles";
import { useKeys } from "@/lib/keys";
import { withName } from "@/ui/deliberate";

export interface Command {
  title: string;
  keys?: string;
  needs?: Need;
  run: () => void;
  /** A heading in the palette; left out: it belongs to the page that is shown. */
  group?: string;
}

let registered: ReadonlyMap<string, readonly Command[]> = new Map();
const watchers = new Set<() => void>();

function update(id: string, commands: readonly Command[] | null): void {
  const next = new Map(registered);
  if (commands) next.set(id, commands);
  else next.delete(id);
  registered = next;
  for (const watcher of watchers) watcher();
}

function watch(watcher: () => void): () => void {
  watchers.add(watcher);
  return () => watchers.delete(watcher);
}

/** What can be done while the component is shown: in the palette, by key, and in the list of keys. */
export function useCommands(commands: readonly (Command | false | null | undefined)[]): void {
  const id = useId();
  const can = useCan();
  const allowed = commands
    .filter((it): it is Command => !!it && (!it.needs || can(it.needs)))
    .map((it) => ({ ...it, run: () => withName(it.title, it.run) }));
  useEffect(() => {
    update(id, allowed);
  });
  useEffect(() => () => update(id, null), [id]);
  useKeys(Object.fromEntries(allowed.flatMap(({ keys, run }) => (keys === undefined ? [] : [[keys, run]]))));
}

export function useAllCommands(): readonly Command[] {
  const all = useSyncExternalStore(watch, () => registered);
  return useMemo(() => [...all.values()].flat(), [all]);
}
