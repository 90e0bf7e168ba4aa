import { useLocation, useNavigate } from "@tanstack/react-router";
import { useCallback } from "react";

/** What the address says after `?`: texts by name. */
export type Search = Record<string, string>;

export function parseSearch(text: string): Search {
  return Object.fromEntries(new URLSearchParams(text));
}

export function stringifySearch(search: Record<string, unknown>): string {
  const entries = Object.entries(search).filter(([, value]) => value !== undefined && value !== "");
  const text = new URLSearchParams(entries.map(([name, value]) => [name, String(value)])).toString();
  // Readable where it may be: `open=task:1`.
  return text === "" ? "" : `?${text.replaceAll("%3A", ":").replaceAll("%2C", ",")}`;
}

/** It changes while the previous page is still shown, as the search does. */
export function usePath(): string {
  return useLocation({ select: (location) => location.pathname });
}

export function useSearch(): Search {
  return useLocation({ select: (location) => location.search as Search });
}

/** Changes the address's texts; undefined takes one away. */
export function useSetSearch() {
  const navigate = useNavigate();
  return useCallback(
    (changes: Record<string, string | undefined>, how: { push?: boolean } = {}) => {
      void navigate({
        to: ".",
        search: (before: Search) => withChanges(before, changes),
        replace: !how.push,
        resetScroll: false,
      });
    },
    [navigate],
  );
}

export function withChanges(before: Search, changes: Record<string, string | undefined>): Search {
  const all = Object.entries({ ...before, ...changes });
  return Object.fromEntries(all.filter((entry): entry is [string, string] => !!entry[1]));
}
