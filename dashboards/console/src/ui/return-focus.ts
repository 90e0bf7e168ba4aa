import { useState } from "react";

/** Where the focus goes when the latest dialog closes: the first of these that is still on the page. */
let latest: readonly Element[] = [];

function openers(): readonly Element[] {
  const focused = document.activeElement;
  if (!focused || focused === document.body) return [];
  // An item disappears with its menu, and a button with its dialog.
  const trigger = document.getElementById(focused.closest("[role=menu]")?.getAttribute("aria-labelledby") ?? "");
  return [trigger ?? focused, ...(focused.closest("[role=dialog]") ? latest.filter((it) => it.isConnected) : [])];
}

/** For `onCloseAutoFocus` of a dialog. Radix returns the focus only to a trigger of its own, and these have none. */
export function useReturnFocus(isOpen: boolean): (event: Event) => void {
  const [opened, setOpened] = useState({ isOpen: false, by: [] as readonly Element[] });
  // Read while rendering, before a field of the dialog takes the focus.
  if (opened.isOpen !== isOpen) {
    if (isOpen) latest = openers();
    setOpened({ isOpen, by: isOpen ? latest : opened.by });
  }
  return (event) => {
    event.preventDefault();
    const target = opened.by.find((it) => it.isConnected);
    // What the dialog has led to may have the focus already.
    if (target instanceof HTMLElement && document.activeElement === document.body) target.focus({ preventScroll: true });
  };
}
