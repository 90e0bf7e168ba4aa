import { useNavigate } from "@tanstack/react-router";
import { useMemo } from "react";
import { detailsOf, pathOf } from "./registry";
import { useSearch, useSetSearch } from "./url";

export interface Opened {
  kind: string;
  id: string;
}

/** `task:1` in the address: that task's drawer is open. */
export function parseOpened(text: string | undefined): Opened | null {
  const [kind, ...id] = text?.split(":") ?? [];
  return kind && id.length > 0 && detailsOf(kind) ? { kind, id: id.join(":") } : null;
}

/** Opens things over the page, or as pages. */
export function useOpen() {
  const text = useSearch().open;
  const setSearch = useSetSearch();
  const navigate = useNavigate();
  return useMemo(() => {
    const current = parseOpened(text);
    return {
      /** What the drawer shows. */
      current,
      open: (kind: string, id: string) => {
        // Going through a list fills no history.
        setSearch({ open: `${kind}:${id}` }, { push: current === null });
      },
      openPage: (kind: string, id: string) => {
        const path = pathOf(kind, id);
        if (path) void navigate({ to: path });
      },
      close: () => setSearch({ open: undefined }),
    };
  }, [text, setSearch, navigate]);
}
