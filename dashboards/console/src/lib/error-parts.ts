export interface ErrorParts {
  /** One line: the exception and its message. */
  summary: string;
  /** The traceback or the remaining lines; empty if there are none. */
  detail: string;
}

/** Splits a reported error. A bare Python traceback has its message last; other errors have it first. */
export function errorParts(error: string): ErrorParts {
  const text = error.trim();
  const lines = text.split(/\r?\n/);
  if (text.startsWith("Traceback (most recent call last)")) {
    return { summary: lines.at(-1) ?? "", detail: text };
  }
  return { summary: lines[0] ?? "", detail: lines.slice(1).join("\n").replace(/^\n+/, "") };
}
