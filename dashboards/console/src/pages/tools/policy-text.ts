import { texts } from "@/texts/policies";
import { type Mapping, readMapping, writeMapping } from "@/ui/yaml";
import type { Definition, Draft } from "./policy";

/** Postgres sorts the members of JSON by length. This is the order in which they are read. */
const ORDER = ["tools", "with", "require", "total", "else", "quorum", "message", "sum", "per", "period", "time_zone", "max"];

function ordered(mapping: object): object {
  const known = ORDER.filter((name) => name in mapping).map((name) => [name, null]);
  return { ...Object.fromEntries(known), ...mapping } as object;
}

/** The text that the editor starts with. It has every field of a stored policy. */
export function writePolicy({ policy, tool }: Draft): string {
  if (!policy) return writeMapping({ tools: tool === undefined ? [] : [tool] }, ["tools"]) + texts.template;
  const { definition } = policy;
  return writeMapping(ordered({ ...definition, total: definition.total && ordered(definition.total) }), ["tools"]);
}

export function readPolicy(text: string): Mapping {
  return readMapping(text, texts.notAMapping);
}

/** The definition as it is sent. The API validates it. */
export function definitionIn(text: string): Definition {
  return readPolicy(text).definition as Definition;
}
