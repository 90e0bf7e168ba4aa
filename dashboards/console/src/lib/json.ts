import { newKey } from "./key";

/** Stands before an exact number on its way through `JSON`. Nobody outside this page can know it. */
const MARK = newKey();
const marked = new RegExp(`"${MARK}([^"]*)"`, "g");

/**
 * A number as it was written, where JavaScript would make another one of it: an integer beyond 2^53, or one
 * with more digits than it keeps. People approve what they read, so they read what is meant.
 */
export class ExactNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }

  /** For `JSON.stringify`; `writeJson` makes it a number again. */
  toJSON(): string {
    return MARK + this.text;
  }
}

/** Lazy, because a group that repeats for each escape overflows the stack on megabytes of them. */
export const jsonStrings = /"[^]*?(?<!\\)(?:\\\\)*"/g;
const tokens = new RegExp(`${jsonStrings.source}|-?\\d[\\d.eE+-]*`, "g");
/** Whether a text may have a number that is changed: sixteen digits, or an exponent. */
const mayChange = /[\d.]{16}|(?:^|[\s:,[])-?[\d.]+[eE]/;

/** What a text says, with each number as it is written. Throws what is wrong with the text. */
export function readJson(text: string): unknown {
  const value = JSON.parse(text) as unknown;
  if (!mayChange.test(text)) return value;
  const exact = text.replace(tokens, (token) =>
    token.startsWith('"') || isKept(token) ? token : `"${MARK}${token}"`,
  );
  if (exact === text) return value;
  return JSON.parse(exact, (_, it: unknown) =>
    typeof it === "string" && it.startsWith(MARK) ? new ExactNumber(it.slice(MARK.length)) : it,
  );
}

/** The opposite. `indent`: in lines, for people. */
export function writeJson(value: unknown, indent?: number): string {
  return JSON.stringify(value ?? null, null, indent).replace(marked, "$1");
}

/** Whether two values are the same JSON. What is left out is not null. */
export function isSameJson(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** Whether it is an object with members. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof ExactNumber)
  );
}

/** A number as people write it. */
export function numberOf(text: string): number | ExactNumber {
  if (isKept(text)) return Number(text);
  const [, sign = "", digits = ""] = /^(-?)0*(.*)$/.exec(text) ?? [];
  return new ExactNumber(sign + (digits.startsWith(".") ? `0${digits}` : digits));
}

/** Whether JavaScript's number is the one that is written. */
function isKept(text: string): boolean {
  return inShort(text) === inShort(String(Number(text)));
}

/** The same for all ways to write a number: `1.50` and `150e-2` are `15e-1`. */
function inShort(text: string): string {
  const parts = /^(-?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/.exec(text);
  const [, sign = "", whole = "", fraction = "", power = "0"] = parts ?? [];
  const digits = (whole + fraction).replace(/^0+/, "");
  const short = digits.replace(/0+$/, "");
  if (short === "") return "0";
  return `${sign}${short}e${Number(power) - fraction.length + digits.length - short.length}`;
}

/**
 * The members of answers that are JSON of people and agents. All other numbers are devart's own: the page
 * reckons with them, and shows them in its own words.
 */
export const freeMembers: ReadonlySet<string> = new Set([
  "after",
  "answer",
  "app_metadata",
  "arguments",
  "assign",
  "before",
  "catalog",
  "chunk",
  "chunks",
  "config",
  "configuration",
  "default_value",
  "definition",
  "detail",
  "facts",
  "filter",
  "identities",
  "manifest",
  "max_affordable_units",
  "metadata",
  "otherwise",
  "outcome",
  "payload",
  "payload_template",
  "request",
  "response",
  "result",
  "schema",
  "usage",
  "user_metadata",
  "value",
  "variables",
  "variables_schema",
  "wake",
]);

/** An answer of devart. */
export function readAnswer(text: string): unknown {
  return withOwnNumbers(readJson(text));
}

function withOwnNumbers(value: unknown): unknown {
  if (value instanceof ExactNumber) return Number(value.text);
  if (typeof value !== "object" || value === null) return value;
  const members = value as Record<string, unknown>;
  for (const name of Object.keys(members)) {
    if (!freeMembers.has(name)) members[name] = withOwnNumbers(members[name]);
  }
  return value;
}
