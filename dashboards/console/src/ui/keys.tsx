import { cx } from "@/lib/cx";

const names: Record<string, string> = {
  mod: /Mac|iP(hone|ad)/.test(navigator.userAgent) ? "⌘" : "Ctrl",
  shift: "⇧",
  enter: "↵",
  escape: "Esc",
  arrowup: "↑",
  arrowdown: "↓",
};

/** A shortcut as it is pressed: `mod+k`, `g t`. */
export function Keys({ keys }: { keys: string }) {
  return (
    <span className="inline-flex gap-1">
      {keys.split(/[+ ]/).map((key) => (
        <kbd
          key={key}
          className="inline-flex h-5 min-w-5 items-center justify-center rounded border border-line-strong px-1 font-sans text-xs text-muted"
        >
          {names[key.toLowerCase()] ?? key.toUpperCase()}
        </kbd>
      ))}
    </span>
  );
}

/** The same inside a button, whose name it does not change. `isFilled`: the button has a solid color. */
export function KeysOnButton({ keys, isFilled = false }: { keys: string; isFilled?: boolean }) {
  return (
    <span aria-hidden className={cx("max-sm:hidden", isFilled && "[&_kbd]:border-on-accent/40 [&_kbd]:text-on-accent")}>
      <Keys keys={keys} />
    </span>
  );
}
