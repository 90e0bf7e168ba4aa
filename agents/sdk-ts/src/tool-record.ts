// A tool call's arguments and outcome, in the form that the API stores.
import { type ErrorFields, recordFields, restoreFields } from "./error-fields.js";
import { NoEffect, ToolRejected } from "./errors.js";
import { decodeExactly, encode, storable } from "./json.js";
import type { Patch } from "./tool-contexts.js";
import { type Class, type Packed, packForModel, unpack } from "./values.js";
import type { FileEvent } from "./workspace/workspace.js";

export interface ToolRecord {
  result?: string | null;
  error?: string | null;
  /** What a replay needs beside the JSON form of the result. */
  extra: {
    types?: Packed["types"];
    errorFields?: ErrorFields;
    steps?: string[];
    patches?: Patch[];
    /** The changes to the object whose method the tool is. */
    ownPatches?: Patch[];
    files?: FileEvent[];
    /** Why the call cannot be replayed. */
    problem?: string;
  };
}

const MAX_BYTES = 8 * 1024 * 1024;
const MAX_ERROR_CHARACTERS = 10_000;
const ERROR_CLASSES = [TypeError, RangeError, SyntaxError, ReferenceError, URIError, NoEffect, ToolRejected];

export function recordResult(value: unknown, classes: readonly Class[]): ToolRecord {
  try {
    const { json, types } = packForModel(value, classes);
    const extra = Object.keys(types).length > 0 ? { types } : {};
    return { result: limited("the result", JSON.stringify(json)), extra };
  } catch (error) {
    return recordProblem(error);
  }
}

/** The call counts as finished, because an error would let the tool run again. */
export function recordProblem(error: unknown): ToolRecord {
  return { result: "null", extra: { problem: asError(error).message } };
}

export function recordError(thrown: Error, classes: readonly Class[]): ToolRecord {
  const [{ name, message }, errorFields] = [thrown, recordFields(thrown, classes)];
  const error = storable(storable(message).slice(0, MAX_ERROR_CHARACTERS - 5));
  return { error, result: encode({ name }), extra: Object.keys(errorFields).length > 0 ? { errorFields } : {} };
}

/** Throws if the record does not have the result. */
export function restoreResult({ result, extra }: ToolRecord, classes: readonly Class[]): unknown {
  if (extra.problem !== undefined) throw new TypeError(extra.problem);
  const json: unknown = JSON.parse(result ?? "null");
  return extra.types ? unpack({ json, types: extra.types }, classes) : json;
}

export function restoreError({ result, error, extra }: ToolRecord, classes: readonly Class[]): Error {
  const name = (JSON.parse(result ?? "null") as { name?: string } | null)?.name ?? "Error";
  const rebuilt = new (ERROR_CLASSES.find((type) => type.name === name) ?? Error)(error ?? "");
  if (rebuilt.name !== name) rebuilt.name = name;
  restoreFields(rebuilt, extra.errorFields ?? {}, classes);
  return rebuilt;
}

export function asError(thrown: unknown): Error {
  if (thrown instanceof Error) return thrown;
  return new Error(typeof thrown === "string" ? thrown : JSON.stringify(thrown));
}

export function argumentsText(input: unknown): string {
  const value = decodeExactly(encode(input ?? {}, storable));
  const named = typeof value === "object" && !Array.isArray(value) ? value : { input: value };
  return limited("arguments", canonical(named));
}

/** Returns plain data as JSON with sorted keys. */
export function canonical(value: unknown): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([key, item]) => `${JSON.stringify(key)}:${canonical(item)}`).join(",")}}`;
}

export function limited(name: string, text: string): string {
  const { length } = new TextEncoder().encode(text);
  if (length <= MAX_BYTES) return text;
  throw new RangeError(`${name} must be at most 8 MiB as JSON, not ${length} bytes`);
}
