// The state of a path, and its change. Paths and targets are raw strings, as in disk.ts.
export type State =
  | { type: "file"; mode: number; size: number; sha256: string }
  | { type: "link"; target: string }
  | { type: "dir"; mode: number };

export interface Change {
  path: string;
  before: State | null;
  after: State | null;
}

/** Returns what makes two states equal. Of a mode, that is only what does not depend on the umask. */
export function identity(state: State | null): string {
  if (state?.type === "file") return `${state.sha256} ${state.mode & 0o100}`;
  return state?.type === "link" ? `link ${state.target}` : (state?.type ?? "");
}
