// Text that misses its box runs as shortcuts, and goes on into whatever those open. So a write that
// follows a shortcut without a modifier is confirmed first. Every action and form starts here.

import { bareShortcut } from "@/lib/keys";
import { texts } from "@/texts/ui";
import { confirm } from "./confirm";

let name: string | null = null;

/** Runs `run`. If that starts a write which must be confirmed, the question has this name. */
export function withName<T>(title: string, run: () => T): T {
  name = title;
  try {
    return run();
  } finally {
    name = null;
  }
}

/** Writes at once after a click, Tab or a shortcut with Ctrl or Cmd, and otherwise asks first. */
export async function ifDeliberate(write: () => void | Promise<void>): Promise<void> {
  if (bareShortcut.isLatest) {
    const action = name ?? texts.unnamedChange;
    const question = { title: `${action}?`, body: texts.confirmKey, action, isHarmless: true, hasShortcut: true };
    if (!(await confirm(question))) return;
  }
  await write();
}
