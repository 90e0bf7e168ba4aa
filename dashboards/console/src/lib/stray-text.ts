// Where single keys decide, text that misses its box must not run as shortcuts. A letter that is no
// shortcut, or that continues a text whose box is gone, pauses them until Escape, Tab or a click.

import { useEffect, useSyncExternalStore } from "react";

let guards = 0;
/** The last letter went into a box, and the user has not left it. */
let isWriting = false;
let isPaused = false;
const watchers = new Set<() => void>();

function pause(next: boolean): void {
  isPaused = next && guards > 0;
  for (const watcher of watchers) watcher();
}

function isText({ key, ctrlKey, metaKey }: KeyboardEvent): boolean {
  return key.length === 1 && !ctrlKey && !metaKey;
}

export function stopTyping(): void {
  isWriting = false;
  pause(false);
}

/** Sees every key, also one that a box or a dialog takes. */
export function noteKey(event: KeyboardEvent, isInBox: boolean): void {
  const { key, ctrlKey, metaKey, target } = event;
  const submits = key === "Enter" && (ctrlKey || metaKey || (isInBox && !(target instanceof HTMLTextAreaElement)));
  if (key === "Tab" || submits || (isInBox && key === "Escape")) stopTyping();
  else if (key === "Escape") isWriting = false;
  else if (isInBox && isText(event)) isWriting = true;
}

/** A key outside a box that is no shortcut. */
export function noteUnbound(event: KeyboardEvent): void {
  if (isText(event) && /\p{L}/u.test(event.key)) pause(true);
}

/** Whether this key outside a box must do nothing. The Escape that ends a pause does nothing else. */
export function isStrayText(event: KeyboardEvent): boolean {
  if (isWriting && isText(event)) pause(true);
  if (!isPaused) return false;
  if (event.key === "Escape") stopTyping();
  return isText(event) || event.key === "Enter" || event.key === "Escape";
}

function watch(watcher: () => void): () => void {
  watchers.add(watcher);
  return () => watchers.delete(watcher);
}

/** Guards the shortcuts while the component is shown. Returns whether they are paused. */
export function useTypingGuard(): boolean {
  useEffect(() => {
    guards += 1;
    return () => {
      guards -= 1;
      if (guards === 0) stopTyping();
    };
  }, []);
  return useSyncExternalStore(watch, () => isPaused);
}
