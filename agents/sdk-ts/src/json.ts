import { causes } from "./errors.js";

const MAX_ERROR_CHARACTERS = 4000;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Escapes NUL and lone surrogates, which Postgres cannot store. */
export function storable(text: string): string {
  return text
    .replaceAll("\0", "\\x00")
    .replace(/\p{Surrogate}/gu, (half) => `\\u${half.charCodeAt(0).toString(16)}`);
}

/** Like `JSON.stringify`, but writes a `bigint` as a number, and throws for content that it would silently drop. */
export function encode(value: unknown, mapString = (text: string): string => text): string {
  return JSON.stringify(value ?? null, (key, item: unknown) => {
    const kind = unsupported(item, key === "");
    if (kind) throw new TypeError(`${kind}${key && ` at "${key}"`} is not JSON serializable`);
    if (typeof item === "bigint") return rawNumber(String(item));
    return typeof item === "string" ? mapString(item) : item;
  });
}

/** Returns an object that `JSON.stringify` writes as these digits. */
export function rawNumber(digits: string): unknown {
  // The types of TypeScript's library lack it.
  return (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(digits);
}

/** Like `JSON.parse`, but an integer that a number cannot hold exactly becomes a `bigint`, or what `read` returns. */
export function decodeExactly(text: string, read: (digits: string) => unknown = BigInt): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  // A reviver gets the rounded number, so the digits travel as a string that nobody else can write.
  const mark = crypto.randomUUID();
  const marked = text.replace(STRING_OR_NUMBER, (it) => (isLarge(it) ? `"${mark}${it}"` : it));
  return JSON.parse(marked, (_, item: unknown) =>
    typeof item === "string" && item.startsWith(mark) ? read(item.slice(mark.length)) : item,
  );
}

/** Returns whether JSON has an integer that a number cannot hold exactly. */
export function hasLargeInteger(text: string): boolean {
  return /\d{16}/.test(text) && (text.match(STRING_OR_NUMBER) ?? []).some(isLarge);
}

function isLarge(token: string): boolean {
  return /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
}

function unsupported(item: unknown, isRoot: boolean): string | undefined {
  if (typeof item === "number" && !Number.isFinite(item)) return String(item);
  if (isRoot && ["function", "symbol"].includes(typeof item)) return `a ${typeof item}`;
  const kind = [Map, Set, Promise, Response].find((type) => item instanceof type);
  return kind && `a ${kind.name}`;
}

/** Returns an error with its stack and causes, as text that the API accepts. */
export function describe(error: unknown): string {
  const parts = causes(error).map((cause) => {
    if (cause instanceof Error) return cause.stack ?? String(cause);
    try {
      return JSON.stringify(cause);
    } catch {
      return "an object that is not JSON serializable";
    }
  });
  const text = parts.join("\nCaused by: ") || String(error) || "an empty error";
  return storable(text.slice(0, MAX_ERROR_CHARACTERS));
}

/** Returns the SHA-256 of a text in hexadecimal. */
export async function sha256(text: string): Promise<string> {
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text));
  return Array.from(new Uint8Array(digest), (byte) => byte.toString(16).padStart(2, "0")).join("");
}
