import { asSentence } from "@/api/problem";
import { isObject } from "@/lib/json";
import { texts } from "@/texts/ui";
import { defaultsOf, type JsonSchema, kindOf } from "./schema-fields";

export type Variables = Record<string, unknown>;

/** A schema as the API has it, which is any JSON. */
export function schemaOf(value: unknown): JsonSchema {
  return isObject(value) ? value : {};
}

export function variablesOf(value: unknown): Variables {
  return isObject(value) ? value : {};
}

/** What must be given first, in its order; the database keeps no order of the others. */
export function neededFirst(schema: JsonSchema): JsonSchema {
  const { properties = {}, required = [] } = schema;
  const names = new Set([...required.filter((name) => name in properties), ...Object.keys(properties)]);
  return {
    ...schema,
    properties: Object.fromEntries([...names].map((name) => [name, properties[name] ?? {}])),
  };
}

const saysNothing = ["$schema", "type", "title", "description", "properties", "additionalProperties"];

/** Whether a schema declares nothing that could be given. */
export function takesNothing(schema: JsonSchema): boolean {
  const isPlain = Object.keys(schema).every((name) => saysNothing.includes(name));
  return isPlain && Object.keys(schema.properties ?? {}).length === 0;
}

const beginnings: Record<string, () => unknown> = {
  object: () => ({}),
  array: () => [],
  // What is not ticked is false, not left out.
  boolean: () => false,
};

/** What a form begins with: defaults, and something empty where something must be. */
export function startingValues(schema: JsonSchema): Variables {
  const needed = (schema.required ?? []).flatMap((name) => {
    const begin = beginnings[kindOf(schema.properties?.[name] ?? {}) ?? ""];
    return begin ? [[name, begin()] as const] : [];
  });
  return { ...Object.fromEntries(needed), ...defaultsOf(schema) };
}

/** What the API would say of the first variable that is missing. */
export function missingOf(schema: JsonSchema, values: Variables): string | undefined {
  const name = schema.required?.find((it) => values[it] === undefined);
  return name === undefined ? undefined : `Variables must have the field "${name}".`;
}

/** A refusal by the variable that it is about; under "" what is about none. */
export function errorsByVariable(error: string | null): Record<string, string> {
  if (!error) return {};
  const [, named, below, why] = /^\w+\.([^\s.[]+)(\S*) (.*)$/s.exec(error) ?? [];
  if (named && why) return { [named]: below ? `${named}${below} ${why}` : asSentence(why) };
  const [, missing] = /^\w+ must have the field "([^"]+)"/.exec(error) ?? [];
  return missing ? { [missing]: texts.needed } : { "": error };
}

/** The variables in a line, to tell runs apart: texts say more than numbers and lists. */
export function summaryOf(variables: unknown): string {
  const rank = (value: unknown) => (typeof value === "string" ? 0 : isObject(value) ? 1 : 2);
  const entries = Object.entries(variablesOf(variables));
  return entries
    .sort(([, one], [, other]) => rank(one) - rank(other))
    .slice(0, 3)
    .map(([name, value]) => `${name}: ${inShort(value)}`)
    .join(", ");
}

function inShort(value: unknown): string {
  if (Array.isArray(value)) return `[${value.length}]`;
  if (!isObject(value)) return String(value).slice(0, 200);
  const name = [value.title, value.name, value.id].find((it) => typeof it === "string");
  return name?.slice(0, 200) ?? "{…}";
}
