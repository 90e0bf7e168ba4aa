import { useSyncExternalStore } from "react";

export type ThemeChoice = "light" | "dark" | "system";

const KEY = "devart.theme";
const isDark = matchMedia("(prefers-color-scheme: dark)");
const watchers = new Set<() => void>();

function read(): ThemeChoice {
  try {
    return (localStorage.getItem(KEY) as ThemeChoice | null) ?? "system";
  } catch {
    return "system";
  }
}

let choice = read();

function apply(): void {
  const theme = choice === "system" ? (isDark.matches ? "dark" : "light") : choice;
  document.documentElement.dataset.theme = theme;
  for (const watcher of watchers) watcher();
}

isDark.addEventListener("change", apply);

export function chooseTheme(next: ThemeChoice): void {
  choice = next;
  try {
    if (next === "system") localStorage.removeItem(KEY);
    else localStorage.setItem(KEY, next);
  } catch {
    // It holds until the page is closed, then.
  }
  apply();
}

function watch(watcher: () => void): () => void {
  watchers.add(watcher);
  return () => watchers.delete(watcher);
}

export function useThemeChoice(): ThemeChoice {
  return useSyncExternalStore(watch, () => choice);
}

/** The theme that is drawn, for what is no CSS: charts. */
export function useTheme(): string {
  return useSyncExternalStore(watch, () => document.documentElement.dataset.theme ?? "light");
}
