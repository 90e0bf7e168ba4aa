import { useEffect, useState } from "react";
import type { Choice, Wish } from "./choices";

interface Draft {
  /** The decision whose box is open. */
  open: Choice | null;
  notes: Partial<Record<Wish, string>>;
}

/** A note that was begun before its item was shown. */
export interface Begun {
  wish: "no" | "back";
  text: string;
}

const EMPTY: Draft = { open: null, notes: {} };

/** On its way from one version's pane to the next one's. */
let passed: { to: string; draft: Draft } | null = null;

/** Whether a note is on its way to a version that has not loaded yet. */
export function hasPassedNote(): boolean {
  return Object.values(passed?.draft.notes ?? {}).some((text) => text.trim() !== "");
}

/**
 * The unsent notes on an item, or on a group of them. They outlast their box, and follow the user to the next
 * version.
 */
export function useDraft(ids: readonly string[], choices: readonly Choice[], begun?: Begun | null) {
  const [draft, setDraft] = useState((): Draft => {
    const before = passed && ids.includes(passed.to) ? passed.draft : EMPTY;
    if (!begun) return before;
    const text = [before.notes[begun.wish], begun.text].filter(Boolean).join("\n\n");
    return { open: choices.find(({ wish }) => wish === begun.wish) ?? null, notes: { ...before.notes, [begun.wish]: text } };
  });
  useEffect(() => {
    passed = null;
  }, []);
  const { open, notes } = draft;
  return {
    open,
    notes,
    /** The notes that have a text, without that of one decision. */
    written: (except?: Wish) => Object.entries(notes).flatMap(([wish, text]) => (wish !== except && text.trim() ? [text] : [])),
    setOpen: (next: Choice | null) => setDraft((it) => ({ ...it, open: next })),
    setNote: (text: string) => open && setDraft({ open, notes: { ...notes, [open.wish]: text } }),
    clear: () => setDraft(EMPTY),
    passTo: (to: string, changes: Partial<Draft>) => {
      passed = { to, draft: { ...draft, ...changes } };
      setDraft(EMPTY);
    },
  };
}
