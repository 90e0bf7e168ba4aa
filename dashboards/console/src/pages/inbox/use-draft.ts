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

/** The unsent notes on an item. They outlast their box, and follow the user to the item's next version. */
export function useDraft(id: string, choices: readonly Choice[], begun?: Begun | null) {
  const [draft, setDraft] = useState((): Draft => {
    if (begun) return { open: choices.find(({ wish }) => wish === begun.wish) ?? null, notes: { [begun.wish]: begun.text } };
    return passed?.to === id ? passed.draft : EMPTY;
  });
  useEffect(() => {
    passed = null;
  }, []);
  const { open, notes } = draft;
  return {
    open,
    notes,
    setOpen: (next: Choice | null) => setDraft((it) => ({ ...it, open: next })),
    setNote: (text: string) => open && setDraft({ open, notes: { ...notes, [open.wish]: text } }),
    clear: () => setDraft(EMPTY),
    passTo: (to: string, changes: Partial<Draft>) => {
      passed = { to, draft: { ...draft, ...changes } };
    },
  };
}
