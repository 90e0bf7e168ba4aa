/** A unit of usage in words: `input_token` is "input tokens". Custom units are not pluralized. */
export function unitWords(unit: string, quantity?: number): string {
  const words = unit.replaceAll("_", " ");
  return quantity !== 1 && /\b(token|call|request|second|image|character)$/.test(words) ? `${words}s` : words;
}
