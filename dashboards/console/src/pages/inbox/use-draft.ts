import { useEffect, useState } from "react";
import type { Choice, Wish } from "./choices";

interface Draft {
  /** The decision whose box is open. */
  open: Choice | null;
  notes: Partial<Record<Wish, string>>;
}

const EMPTY: Draft = { open: null, notes: {} };

/** On its way from one version's pane to the next one's. */
let passed: { to: string; draft: Draft } | null = null;

/** The unsent notes on an item. They outlast their box, and follow the user to the item's next version. */
export function useDraft(id: string) {
  const [draft, setDraft] = useState(() => (passed?.to === id ? passed.draft : EMPTY));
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
