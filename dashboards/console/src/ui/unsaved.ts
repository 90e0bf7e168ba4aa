// Text that a user has typed and not sent. Whatever would lose it asks first.

import { useBlocker } from "@tanstack/react-router";
import { useEffect, useRef } from "react";
import { hasSession } from "@/api/auth";
import type { Search } from "@/routing/url";
import { texts } from "@/texts/ui";
import { confirm } from "./confirm";

interface Unsaved {
  hasText: boolean;
  /** The URL's parameters whose change removes the text, as another path does. Default: all of them. */
  shownBy?: readonly string[];
  /** Runs once the user has agreed to lose the text. */
  discard?: () => void;
}

const all = new Set<{ current: Unsaved }>();

const unsaved = () => [...all].map((it) => it.current).filter((it) => it.hasText);

/** Guards a text while it is shown. The returned function lets it go, for a move that follows at once. */
export function useUnsaved(text: Unsaved): () => void {
  const latest = useRef(text);
  useEffect(() => {
    latest.current = text;
  });
  useEffect(() => {
    all.add(latest);
    return () => void all.delete(latest);
  }, []);
  return () => {
    latest.current = { hasText: false };
  };
}

export async function askToDiscard(): Promise<boolean> {
  const question = { title: texts.discardTitle, action: texts.discard, back: texts.keepEditing, isHarmless: true };
  return (await confirm(question)) !== null;
}

/** Whether these texts may be lost. By default they are all on the page. */
export async function mayLose(some = unsaved()): Promise<boolean> {
  if (some.length > 0 && !(await askToDiscard())) return false;
  for (const text of some) text.discard?.();
  return true;
}

interface Place {
  pathname: string;
  search: unknown;
}

async function blocks({ current, next }: { current: Place; next: Place }): Promise<boolean> {
  const [before, after] = [current.search as Search, next.search as Search];
  const changed = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
  const isLost = ({ shownBy = changed }: Unsaved) => current.pathname !== next.pathname || shownBy.some((name) => changed.includes(name));
  return !(await mayLose(unsaved().filter(isLost)));
}

/** A session that has ended must not leave its page on the screen. */
const asksBeforeUnload = () => hasSession() && unsaved().length > 0;

/** Asks before a link, a shortcut, Back or a reload loses a text; once, in the frame. */
export function useUnsavedGuard(): void {
  useBlocker({ shouldBlockFn: blocks, enableBeforeUnload: asksBeforeUnload });
}
