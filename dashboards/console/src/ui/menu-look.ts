import { cx } from "@/lib/cx";

/** How menus and lists of options look. */
export const menuClass =
  "z-50 max-h-[min(24rem,var(--radix-popper-available-height))] min-w-44 overflow-y-auto scroll-slim rounded bg-raised p-1 text-sm shadow-float fades";

export const itemClass = cx(
  "flex min-h-7 cursor-default items-center gap-2 rounded px-2 py-1 outline-none select-none",
  "data-highlighted:bg-hover data-disabled:text-faint pointer-coarse:min-h-10",
);
