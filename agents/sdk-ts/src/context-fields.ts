// Digests of a context's fields, by which the database tells whether a call is the recorded one.
import { dataOf, type Texts, textsOf } from "./context-data.js";
import { sha256, storable } from "./json.js";
import { isMastra, mastraData } from "./mastra.js";
import type { Present } from "./present.js";
import { contextIn } from "./tool-contexts.js";
import { type Class, isObject } from "./values.js";

export type Fields = Map<string, Texts>;

// What LangGraph keeps in its state and in `configurable` beside the application's fields.
const FRAMEWORK_STATE = /^(__|(messages|llmInputMessages|remainingSteps|isLastStep|jumpTo)$)/;
const FRAMEWORK_CONFIG = /^(__|checkpoint_|ls_)/;
// Other keys are data, which a field's name must not show.
const NAME = /^[a-z_$][\w$]*$/i;
// Anything larger or deeper is one field.
const MAX_MEMBERS = 100;
const MAX_NESTED_MEMBERS = 20;
const MAX_DEPTH = 3;
const MAX_NAME_CHARACTERS = 150;
const MAX_FIELDS = 1000;

/** Reads the application's data in a tool's second argument. */
export function fieldsIn(
  argument: unknown,
  volatile: ReadonlySet<string>,
  classes: readonly Class[],
  present: Present,
): Fields {
  const fields: Fields = new Map();
  const reading = { present, volatile, classes };

  function visit(path: string[], value: unknown): void {
    const name = (path[0] === "context" && path.length > 1 ? path.slice(1) : path).join(".");
    if ([name, path.join("."), path.at(-1) ?? ""].some((it) => volatile.has(it))) return;
    const data = path.length > MAX_DEPTH || value instanceof Map ? "" : dataOf(value, reading);
    const members = typeof data === "object" && !(value instanceof Set) ? [...data] : [];
    const isSplit =
      !Array.isArray(value) &&
      members.length > 0 &&
      members.length <= (path.length === 1 ? MAX_MEMBERS : MAX_NESTED_MEMBERS) &&
      members.every(([key]) => typeof key === "string" && NAME.test(key));
    if (isSplit) {
      for (const [key, item] of members) visit([...path, String(key)], item);
    } else if (fields.size < MAX_FIELDS) {
      const texts = textsOf(value, reading);
      if (texts) fields.set(storable(name).slice(-MAX_NAME_CHARACTERS), texts);
    }
  }

  visit(["context"], isMastra(argument) ? mastraData(argument) : contextIn(argument));
  if (isObject(argument) && "configurable" in argument) {
    const { configurable, state } = argument as Record<string, unknown>;
    for (const [key, item] of without(FRAMEWORK_CONFIG, configurable)) visit(["config", key], item);
    for (const [key, item] of without(FRAMEWORK_STATE, state)) visit(["state", key], item);
  }
  return fields;
}

/** Returns a digest of each field, and a second one without the current time if it has it. */
export async function digestsOf(
  fields: [string, Texts][],
): Promise<Record<string, string> | undefined> {
  const entries = fields.map(async ([name, texts]) => {
    const digests = await Promise.all([...new Set(texts)].map(sha256));
    return [name, digests.map((it) => it.slice(0, 16)).join(" ")] as const;
  });
  return fields.length > 0 ? Object.fromEntries(await Promise.all(entries)) : undefined;
}

function without(keys: RegExp, object: unknown): [string, unknown][] {
  const isRecord = isObject(object) && !Array.isArray(object);
  return isRecord ? Object.entries(object).filter(([key]) => !keys.test(key)) : [];
}
