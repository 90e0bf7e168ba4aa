import { texts } from "@/texts/knowledge";

/** A file's text: by its byte order mark, else as UTF-8, else as Windows-1252 if it reads as Western text. */
export function decode(bytes: Uint8Array): string {
  const mark = bytes[0] === 0xff && bytes[1] === 0xfe ? "le" : bytes[0] === 0xfe && bytes[1] === 0xff ? "be" : null;
  const text = strictly(mark ? `utf-16${mark}` : "utf-8", bytes) ?? (mark ? null : western(bytes));
  // Many NULs mean UTF-16 without a mark, or binary data. A few are dropped: Postgres stores none.
  const clean = text?.replaceAll("\0", "");
  if (text === null || clean === undefined || clean.length < text.length * 0.9) {
    throw new Error(texts.unknownEncoding);
  }
  return clean;
}

function strictly(encoding: string, bytes: Uint8Array): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/** In Western languages accented letters stand among ASCII ones. Cyrillic and CJK encodings have long runs. */
function western(bytes: Uint8Array): string | null {
  const text = new TextDecoder("windows-1252").decode(bytes);
  const isDamagedUtf8 = /[\u00c2\u00c3][\u00a1-\u00bf]/.test(text);
  return isDamagedUtf8 || /[\u0080-\u00ff]{4}/.test(text) ? null : text;
}
