import { texts } from "@/texts/policies";
import { type Mapping, readMapping, writeMapping } from "@/ui/yaml";
import { type Definition, type Draft, ordered } from "./policy";

const FIELDS = ["tools", "new_tools", "with", "require", "total", "else", "quorum", "message"];
const TOTAL_FIELDS = ["sum", "per", "period", "time_zone", "max"];

/** The text that the editor starts with. It has every field of a stored policy. */
export function writePolicy({ policy, tool }: Draft): string {
  if (!policy) return writeMapping({ tools: tool === undefined ? [] : [tool] }, ["tools"]) + texts.template;
  const { definition } = policy;
  const total = definition.total && ordered(definition.total, TOTAL_FIELDS);
  return writeMapping(ordered({ ...definition, total }, FIELDS), ["tools"]);
}

export function readPolicy(text: string): Mapping {
  return readMapping(text, texts.notAMapping);
}

/** The definition as it is sent. The API validates it. */
export function definitionIn(text: string): Definition {
  return readPolicy(text).definition as Definition;
}
