import {
  type Document,
  isCollection,
  isMap,
  isNode,
  isScalar,
  isSeq,
  parseDocument,
  stringify,
  visit,
} from "yaml";
import { ExactNumber, isObject, numberOf, writeJson } from "@/api";
import { texts } from "@/texts/workflows";

/** An error, with the offsets of the text that it is about. */
export interface Mistake {
  from: number;
  to: number;
  message: string;
}

const FIELDS = ["name", "version", "description", "variables_schema", "timeout_seconds", "templates"];
const JSON_NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

function parse(text: string): Document {
  return parseDocument(text, { merge: true, prettyErrors: false });
}

/** Reads a definition in YAML or JSON. Numbers keep all their digits. */
export function readDefinition(text: string): { definition: unknown; mistakes: Mistake[] } {
  const document = parse(text);
  const mistakes = document.errors.map(({ pos: [from, to], message }) => ({ from, to, message }));
  visit(document, {
    Map(_, { range, flow }) {
      const [from = 0, to = 0] = range ?? [];
      if (flow && text.startsWith("{{", from)) mistakes.unshift({ from, to, message: texts.needsQuotes });
    },
    Scalar(key, node) {
      const { value, source = "" } = node;
      if (typeof value !== "number") return;
      // As in `devart workflow apply`: only JSON's numbers are numbers, so 01234 is a string.
      if (key === "key" || !JSON_NUMBER.test(source)) node.value = source;
      else if (String(value) !== source) node.value = new ExactNumber(source);
    },
  });
  if (mistakes.length > 0) return { definition: null, mistakes };
  try {
    const all: unknown = document.toJS();
    if (!isObject(all)) return { definition: null, mistakes: [atStart(texts.notAMapping)] };
    const fields = Object.entries(all).filter(([name]) => !isHelper(document, name));
    return { definition: Object.fromEntries(fields), mistakes: [] };
  } catch (error) {
    // An alias without an anchor.
    return { definition: null, mistakes: [atStart(error instanceof Error ? error.message : String(error))] };
  }
}

/** Whether a top-level key only holds text for reuse: `x-…`, or `defaults: &defaults`. */
function isHelper(document: Document, name: string): boolean {
  const node = document.get(name, true);
  const hasAnchor = (isCollection(node) || isScalar(node)) && node.anchor !== undefined;
  return name.startsWith("x-") || (hasAnchor && !FIELDS.includes(name));
}

function atStart(message: string): Mistake {
  return { from: 0, to: 0, message };
}

/** A stored definition as YAML, without its version: the next one is numbered automatically. */
export function writeDefinition(definition: object): string {
  const { name, description, version: _, ...rest } = definition as Record<string, unknown>;
  const exact = {
    tag: "tag:yaml.org,2002:float",
    default: true,
    identify: (value: unknown) => value instanceof ExactNumber,
    resolve: numberOf,
    stringify: ({ value }: { value: unknown }) => writeJson(value),
  };
  return stringify({ name, description, ...rest }, { customTags: [exact], lineWidth: 0 });
}

/** Places an error of the API, whose `field` is a path such as `templates.review.condition`. */
export function locate(text: string, field: string | null, message: string): Mistake {
  let node: unknown = parse(text).contents;
  let marked: unknown = null;
  for (const part of field?.split(/[.[\]]+/).filter(Boolean) ?? []) {
    if (isMap(node)) {
      const pair = node.items.find(({ key }) => isScalar(key) && String(key.value) === part);
      if (!pair) break;
      [marked, node] = [isScalar(pair.value) && pair.value.source ? pair.value : pair.key, pair.value];
    } else if (isSeq(node)) {
      node = node.items.find((item) => isMap(item) && item.get("key") === part) ?? node.items[Number(part)];
      marked = (isMap(node) ? node.items[0]?.key : node) ?? marked;
    }
  }
  const [from = 0, to = 0] = (isNode(marked) ? marked.range : null) ?? [];
  return { from, to, message };
}

/** The message with its line number. */
export function describe(text: string, { from, message }: Mistake): string {
  return texts.atLine(text.slice(0, from).split("\n").length, message);
}
