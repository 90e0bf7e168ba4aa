/** A stretch of text, or characters that nobody would see. */
export interface Piece {
  text: string;
  /** "U+202E", when it is such a character. */
  code: string | null;
  times: number;
}

// Control characters, joiners, marks of direction and fillers; not those that belong to an emoji.
const invisible =
  /((?![\n\t\u200d\ufe0f])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{DI}]|(?<![\p{Extended_Pictographic}\p{Emoji_Modifier}\ufe0f])\u200d|(?<!\p{Extended_Pictographic})\ufe0f(?!\u20e3))\1*/gu;

/** In a line of code or a path, joiners, line breaks and unusual spaces count too. */
export const hiddenInCode =
  /((?![\t \ufe0f])[\p{Cc}\p{Cf}\p{Cs}\p{Z}\p{DI}\u2800]|(?<!\p{Extended_Pictographic})\ufe0f)\1*/gu;

/**
 * A text with what is hidden in it set apart. A mark of direction can make a command read as another one, so
 * whoever decides about it has to see the mark.
 */
export function pieces(text: string, hidden = invisible): Piece[] {
  const found: Piece[] = [];
  let end = 0;
  for (const match of text.matchAll(hidden)) {
    if (match.index > end) found.push(visible(text.slice(end, match.index)));
    const one = match[1] ?? match[0];
    found.push({ text: match[0], code: codeOf(one), times: match[0].length / one.length });
    end = match.index + match[0].length;
  }
  if (end < text.length) found.push(visible(text.slice(end)));
  return found;
}

/** The same as plain text, for what has more hidden characters than one would draw. */
export function spelledOut(text: string): string {
  return text.replace(invisible, (_: string, one: string) => `⟦${codeOf(one)}⟧`);
}

function visible(text: string): Piece {
  return { text, code: null, times: 1 };
}

function codeOf(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  return `U+${code.toString(16).toUpperCase().padStart(4, "0")}`;
}
