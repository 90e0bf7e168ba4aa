import { type Document, isCollection, isScalar } from "yaml";
import { texts } from "@/texts/workflows";
import { type Mapping, readMapping, writeMapping } from "@/ui/yaml";

const FIELDS = ["name", "version", "description", "variables_schema", "timeout_seconds", "budget_usd", "templates"];

/** Reads a workflow's definition in YAML or JSON. */
export function readDefinition(text: string): Mapping {
  const { document, definition, mistakes } = readMapping(text, texts.notAMapping);
  const fields = Object.entries(definition ?? {}).filter(([name]) => !isHelper(document, name));
  return { definition: definition && Object.fromEntries(fields), mistakes };
}

/** Whether a top-level key only holds text for reuse: `x-…`, or `defaults: &defaults`. */
function isHelper(document: Document, name: string): boolean {
  const node = document.get(name, true);
  const hasAnchor = (isCollection(node) || isScalar(node)) && node.anchor !== undefined;
  return name.startsWith("x-") || (hasAnchor && !FIELDS.includes(name));
}

/** A stored definition as YAML, without its version: the next one is numbered automatically. */
export function writeDefinition(definition: object): string {
  const { name, description, version: _, ...rest } = definition as Record<string, unknown>;
  return writeMapping({ name, description, ...rest });
}
