export interface WorkspaceOptions {
  /**
   * Fills the empty folder, as with a clone and `npm ci`. After a replayed call that changed
   * dependencies it runs again, and must then change only excluded paths. It cannot contain steps or tools.
   */
  setup?: (folder: string) => unknown;
  /** The names, such as `*.log`, that are not recorded unless git tracks them. Replaces `DEFAULT_EXCLUDE`. */
  exclude?: readonly string[];
}

/** Programs fill these as needed, so no setup has to bring them back. */
export const CACHES = ["__pycache__", ".pytest_cache", ".mypy_cache", ".ruff_cache", ".cache", ".npm"];

/** The folders that a workspace leaves out by default. */
export const DEFAULT_EXCLUDE: readonly string[] = ["node_modules", ".venv", "target", "*.egg-info", ...CACHES];

/** `first` has the options of the workspace, if it is open. */
export function checkOptions({ setup, exclude }: WorkspaceOptions, first: WorkspaceOptions | undefined): void {
  if (setup !== undefined && typeof setup !== "function") throw new TypeError("setup must be a function");
  const isName = (it: unknown) => typeof it === "string" && /^[^/]+$/.test(it);
  if (exclude !== undefined && !(exclude instanceof Array && exclude.every(isName))) {
    throw new TypeError('exclude must be an array of names without a slash, such as "dist" or "*.log"');
  }
  if (!first) return;
  if ((setup && setup !== first.setup) || (exclude && String(exclude) !== String(first.exclude ?? DEFAULT_EXCLUDE))) {
    throw new TypeError("the workspace is already open with other options: pass them to the first call");
  }
}
