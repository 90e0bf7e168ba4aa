import stripAnsi from "strip-ansi";

/**
 * A command's output without its colors and other escape sequences. A sequence ends with its line, so that it cannot
 * hide later ones. Do not use it for a diff or a published text, which must show every byte.
 */
export function withoutColors(output: string): string {
  return output.split("\n").map(stripAnsi).join("\n");
}
