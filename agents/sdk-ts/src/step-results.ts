// A step's result, in the form that the API stores. Plain JSON is stored as it is, so that users
// can read it and can confirm a step with it. Any other value is stored beside its types.
import { encode, storable } from "./json.js";
import { type Class, isObject, packExactly, type Packed, unpack } from "./values.js";

const TYPES = "devart:types";

interface Typed {
  value: unknown;
  [TYPES]: Packed["types"] | string;
}

/** Throws for a value that `restoreStepResult` could not restore. */
export function recordStepResult(value: unknown, classes: readonly Class[]): unknown {
  const { json, types } = packExactly(value, classes);
  const isPlain = Object.keys(types).length === 0 && !isTyped(json);
  return JSON.parse(encode(isPlain ? json : { value: json, [TYPES]: types }, storable));
}

export function restoreStepResult(stored: unknown, classes: readonly Class[]): unknown {
  if (!isTyped(stored)) return stored ?? null;
  const types = stored[TYPES];
  if (typeof types === "string") throw new TypeError("its result has types of the Python SDK");
  return unpack({ json: stored.value, types }, classes);
}

function isTyped(stored: unknown): stored is Typed {
  return isObject(stored) && TYPES in stored;
}
