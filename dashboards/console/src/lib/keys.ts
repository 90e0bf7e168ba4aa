import { useEffect, useRef } from "react";

export type Bindings = Record<string, (event: KeyboardEvent) => void>;

const stack: { current: Bindings }[] = [];
/** A first key, such as `g`, waits so long for its second. */
const SEQUENCE_MS = 1_200;
let first: { key: string; at: number } | null = null;

/**
 * Whether a shortcut without Ctrl or Cmd has run since the last click, Tab or shortcut with one. Typed
 * text has none of those, so it may be all that has happened. See `ui/deliberate.ts`.
 */
export const bareShortcut = { isLatest: false };

/** Whether it is Ctrl+Enter or Cmd+Enter. One that is held counts once. */
export function isSendKey(event: Pick<KeyboardEvent, "key" | "ctrlKey" | "metaKey" | "repeat">): boolean {
  return event.key === "Enter" && (event.ctrlKey || event.metaKey) && !event.repeat;
}

/** Binds keys while the component is shown: `j`, `shift+d`, `mod+k`, `g t`. The latest binding wins. */
export function useKeys(bindings: Bindings, isOn = true): void {
  const latest = useRef(bindings);
  useEffect(() => {
    latest.current = bindings;
  });
  useEffect(() => {
    if (!isOn) return;
    stack.push(latest);
    return () => void stack.splice(stack.indexOf(latest), 1);
  }, [isOn]);
}

/** Binds keys for when nothing else has, whenever that was shown. */
export function useFallbackKeys(bindings: Bindings): void {
  useEffect(() => {
    const entry = { current: bindings };
    stack.unshift(entry);
    return () => void stack.splice(stack.indexOf(entry), 1);
  });
}

/** The one listener of the console. */
export function listenToKeys(): () => void {
  const listener = (event: KeyboardEvent) => {
    if (event.defaultPrevented || event.isComposing) return;
    // Alt is for the browser: Alt+E opens a menu.
    if (event.altKey) return;
    const key = nameOf(event);
    // A key that is held moves on, and does nothing else again: one press decides one thing.
    if (event.repeat && !/^(j|k|arrow|page)/.test(key)) return;
    const hasModifier = key.startsWith("mod+");
    // In a box, Ctrl+Enter belongs to its text.
    const worksInBox = key === "escape" || (hasModifier && key !== "mod+enter");
    if ((!worksInBox && isTyping(event.target)) || isCovered() || isPressing(event)) return;
    const isSecond = first !== null && event.timeStamp - first.at < SEQUENCE_MS;
    const sequence = isSecond ? `${first?.key ?? ""} ${key}` : null;
    first = null;
    const run = (sequence && find(sequence)) || find(key);
    if (run) {
      event.preventDefault();
      bareShortcut.isLatest = !hasModifier;
      run(event);
    } else if (stack.some((it) => Object.keys(it.current).some((it) => it.startsWith(`${key} `)))) {
      first = { key, at: event.timeStamp };
    }
  };
  const onDeliberate = () => {
    bareShortcut.isLatest = false;
  };
  const ending = new AbortController();
  const { signal } = ending;
  document.addEventListener("keydown", listener, { signal });
  // These see also what a box or a dialog takes.
  document.addEventListener("keydown", (event) => (event.key === "Tab" || isSendKey(event)) && onDeliberate(), { signal, capture: true });
  document.addEventListener("pointerdown", onDeliberate, { signal, capture: true });
  return () => ending.abort();
}

function find(name: string): ((event: KeyboardEvent) => void) | undefined {
  return stack.findLast((it) => name in it.current)?.current[name];
}

export function nameOf(event: Pick<KeyboardEvent, "key" | "ctrlKey" | "metaKey" | "shiftKey">) {
  const key = event.key.toLowerCase();
  const isLetter = /^[a-z]$/.test(key);
  const named = event.shiftKey && (isLetter || key.length > 1) ? `shift+${key}` : key;
  return event.ctrlKey || event.metaKey ? `mod+${named}` : named;
}

function isTyping(target: EventTarget | null): boolean {
  if (!(target instanceof HTMLElement)) return false;
  const isText = target.matches("input:not([type=checkbox]), textarea, select, [role=combobox]");
  return isText || target.isContentEditable;
}

/** Enter and space press what has the focus. In a table, a focused row's link is the row itself. */
function isPressing({ key, target, ctrlKey, metaKey }: KeyboardEvent): boolean {
  if ((key !== "Enter" && key !== " ") || !(target instanceof Element)) return false;
  // With Ctrl, a link of the page opens in a new tab.
  if (ctrlKey || metaKey) return target.closest("main a") !== null;
  return target.closest("a, button, summary") !== null && target.closest("[data-row] a") === null;
}

/** Whether something lies over the page that hears keys itself. */
function isCovered(): boolean {
  return document.querySelector('[role="dialog"], [role="menu"], [role="listbox"]') !== null;
}
