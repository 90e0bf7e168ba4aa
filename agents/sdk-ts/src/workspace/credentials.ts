// Keeps the credentials in a repository's configuration out of the record.
export const PLACEHOLDER = "credential-not-recorded";

// A long user name without a password is a token.
const IN_URL = /(https?:\/\/)(?:[^/\s:]*:[^/\s]*|[^/\s]{20,})@/gi;
const IN_HEADER = /^(\s*extraheader\s*=)\s*\S.*/i;

export const isConfig = (path: string): boolean =>
  /(^|\/)\.git\/((modules|worktrees)\/.+\/)?config(\.worktree)?$/.test(path);

/** Replaces each credential with `PLACEHOLDER`. */
export const redact = (config: string): string => config.split("\n").map(redactLine).join("\n");

/** Undoes `redact` with the credentials that the current configuration has for the same URLs. */
export function refill(stored: string, current: string): string {
  const known = new Map<string, string[]>();
  for (const [key, line] of linesOf(current)) known.set(key, [...(known.get(key) ?? []), line]);
  return linesOf(stored).map(([key, line]) => known.get(key)?.shift() ?? line).join("\n");
}

function redactLine(line: string): string {
  return line.replace(IN_URL, `$1${PLACEHOLDER}@`).replace(IN_HEADER, `$1 X-Devart: ${PLACEHOLDER}`);
}

/** Returns each line after a key that has its URL. That of a header is in its section's name. */
function linesOf(config: string): [string, string][] {
  let section = "";
  return config.split("\n").map((line) => {
    if (line.trimStart().startsWith("[")) section = line;
    return [(IN_HEADER.test(line) ? section : "") + redactLine(line), line];
  });
}
