// Shortens the AI SDK's tool chunks that are too large for a stream.
import { encode } from "./json.js";

const MEMBERS = ["input", "output", "errorText"];
const MAX_MEMBER_BYTES = 64 * 1024;
const BASE64 = /^(data:[^,]*,)?[A-Za-z0-9+/]{1000}/;

const encoder = new TextEncoder();

/** Returns the start of a text, within `maxBytes` including a note if it is cut. */
export function cutText(text: string, maxBytes: number): string {
  const bytes = encoder.encode(text);
  if (bytes.length <= maxBytes) return text;
  const note = ` [shortened from ${bytes.length} bytes]`;
  const start = bytes.subarray(0, Math.max(maxBytes - note.length, 0));
  return new TextDecoder().decode(start, { stream: true }) + note;
}

/**
 * Cuts the long strings, arrays and objects in a tool's input, result or error, so that a page still
 * finds their shape. Any other chunk is returned as it is.
 */
export function shortChunk(chunk: unknown): unknown {
  if (!isRecord(chunk) || !/^tool-(input|output)-(available|error)$/.test(String(chunk.type))) return chunk;
  // The history takes the result of a marked chunk from the record.
  const short: Record<string, unknown> = {
    ...chunk,
    providerMetadata: { ...(chunk.providerMetadata as object), devart: { shortened: true } },
  };
  for (const name of MEMBERS.filter((it) => it in chunk)) {
    for (let most = MAX_MEMBER_BYTES / 2; sizeOf(short[name]) > MAX_MEMBER_BYTES; most >>= 1) {
      short[name] = cut(chunk[name], most);
    }
  }
  return short;
}

function cut(value: unknown, most: number): unknown {
  if (typeof value === "string") {
    // The start of an image is of no use.
    const maxBytes = Math.max(most, 256);
    return cutText(value, value.length > maxBytes && BASE64.test(value) ? 0 : maxBytes);
  }
  if (Array.isArray(value)) return value.slice(0, most).map((it) => cut(it, most));
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).slice(0, most).map(([key, it]) => [key, cut(it, most)]));
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

function sizeOf(value: unknown): number {
  return encoder.encode(encode(value)).length;
}
