const STYLE = /\u001b(?:\[[\d;:]*m|\[0?K|\(B|\]8;[^\u0007\u001b\n]*(?:\u0007|\u001b\\))/g;

/** A command's output without its colors. Do not use it for a diff or a published text, which must show every byte. */
export function withoutColors(output: string): string {
  return output.replace(STYLE, "");
}
