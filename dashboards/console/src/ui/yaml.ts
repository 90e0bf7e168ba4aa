import { Document, isCollection, isMap, isNode, isScalar, isSeq, parseDocument, visit } from "yaml";
import { ExactNumber, isObject, numberOf, writeJson } from "@/lib/json";
import { texts } from "@/texts/ui";

/** An error, with the offsets of the text that it is about. */
export interface Mistake {
  from: number;
  to: number;
  message: string;
}

export interface Mapping {
  /** Null if the text has mistakes. */
  definition: Record<string, unknown> | null;
  mistakes: Mistake[];
}

const JSON_NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

function parse(text: string): Document {
  return parseDocument(text, { merge: true, prettyErrors: false });
}

/** Reads a mapping in YAML or JSON. Numbers keep all their digits. `expected` is the error for other values. */
export function readMapping(text: string, expected: string): Mapping & { document: Document } {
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
  if (mistakes.length > 0) return { document, definition: null, mistakes };
  const refuse = (message: string) => ({ document, definition: null, mistakes: [{ from: 0, to: 0, message }] });
  try {
    const definition: unknown = document.toJS();
    return isObject(definition) ? { document, definition, mistakes } : refuse(expected);
  } catch (error) {
    // An alias without an anchor.
    return refuse(error instanceof Error ? error.message : String(error));
  }
}

/** A mapping as YAML. The members that `inline` names are written in one line. */
export function writeMapping(mapping: object, inline: readonly string[] = []): string {
  const exact = {
    tag: "tag:yaml.org,2002:float",
    default: true,
    identify: (value: unknown) => value instanceof ExactNumber,
    resolve: numberOf,
    stringify: ({ value }: { value: unknown }) => writeJson(value),
  };
  const document = new Document(mapping, { customTags: [exact] });
  for (const name of inline) {
    const node = document.get(name, true);
    if (isCollection(node)) node.flow = true;
  }
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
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
