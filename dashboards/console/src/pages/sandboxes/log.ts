import { withoutColors } from "@/lib/colors";

/** So much of a log is kept in the browser. */
const MOST_CHARACTERS = 200_000;

/** The log with what came: without its beginning, when it is too long, which is cut at a line. */
export function added(log: string, piece: string): string {
  const whole = log + piece;
  if (whole.length <= MOST_CHARACTERS) return whole;
  const cut = whole.length - MOST_CHARACTERS;
  const line = whole.indexOf("\n", cut);
  return whole.slice(line === -1 ? cut : line + 1);
}

/** As people read it. */
export function readable(log: string): string {
  return withoutColors(log).replace(/\r\n/g, "\n");
}
