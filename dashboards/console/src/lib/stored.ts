import { useCallback, useSyncExternalStore } from "react";

const values = new Map<string, unknown>();
const watchers = new Set<() => void>();

// Another tab has changed a value.
addEventListener("storage", ({ key }) => {
  if (key !== null && values.delete(key)) for (const watcher of watchers) watcher();
});

function watch(watcher: () => void): () => void {
  watchers.add(watcher);
  return () => watchers.delete(watcher);
}

function read(key: string): unknown {
  try {
    if (!values.has(key)) values.set(key, JSON.parse(localStorage.getItem(key) ?? "null"));
  } catch {
    values.set(key, null);
  }
  return values.get(key);
}

function write(key: string, value: unknown): void {
  values.set(key, value);
  // The page keeps the value even if the storage is full.
  for (const watcher of watchers) watcher();
  if (value === null) localStorage.removeItem(key);
  else localStorage.setItem(key, JSON.stringify(value));
}

/** State that survives a reload and is shared by the browser's tabs. `initial` must be a constant; null restores it. */
export function useStored<T>(key: string, initial: T) {
  const get = useCallback(() => (read(key) ?? initial) as T, [key, initial]);
  const update = useCallback((change: (before: T) => T | null) => write(key, change(get())), [key, get]);
  return [useSyncExternalStore(watch, get), update] as const;
}
