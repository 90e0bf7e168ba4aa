const PLAIN = /^-?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
/** `1,250` is 1250 in some countries and 1.25 in others. */
const AMBIGUOUS = /^-?[1-9]\d{0,2},\d{3}$/;
const GROUPED = /^-?[1-9]\d{0,2}(,\d{3})+(\.\d*)?$/;

/** A typed number with a decimal point and no separators. Null if it is none, or has two readings. */
export function plainNumber(typed: string): string | null {
  const text = typed.trim();
  if (AMBIGUOUS.test(text)) return null;
  const plain = GROUPED.test(text) ? text.replaceAll(",", "") : text.replace(",", ".");
  return PLAIN.test(plain) && Number.isFinite(Number(plain)) ? plain.replace(/\.(?!\d)/, "") : null;
}

/** Null only for an empty text, and NaN for one that is no number. `unit` may stand before it. */
export function numberIn(typed: string, unit = ""): number | null {
  const text = typed.trim();
  if (text === "") return null;
  return Number(plainNumber(text.startsWith(unit) ? text.slice(unit.length) : text) ?? NaN);
}
