import { texts } from "@/texts/knowledge";

/** A file's text: UTF-8, or UTF-16 with a byte order mark. Throws for any other file. */
export function decode(bytes: Uint8Array): string {
  const mark = bytes[0] === 0xff && bytes[1] === 0xfe ? "le" : bytes[0] === 0xfe && bytes[1] === 0xff ? "be" : null;
  const text = strictly(mark ? `utf-16${mark}` : "utf-8", bytes);
  // NULs mean UTF-16 without a mark, or binary data.
  if (text === null || text.includes("\0")) throw new Error(texts.unknownEncoding);
  return text;
}

function strictly(encoding: string, bytes: Uint8Array): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}
