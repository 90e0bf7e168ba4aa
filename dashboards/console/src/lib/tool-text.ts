import { isObject, jsonStrings, readJson, writeJson } from "./json";

export interface Argument {
  name: string;
  /** A string as it is, any other value as JSON. */
  text: string;
  isString: boolean;
}

const MOST_ARGUMENTS = 100;

const countStrings = (json: string) => json.match(jsonStrings)?.length ?? 0;

/** A tool call's arguments as fields. Null if fields cannot show all of the text. */
export function argumentsOf(json: string): Argument[] | null {
  try {
    const all = readJson(json);
    if (!isObject(all) || Object.keys(all).length > MOST_ARGUMENTS) return null;
    // Parsing drops a repeated key, whose value the tool might use.
    if (countStrings(writeJson(all)) !== countStrings(json)) return null;
    return Object.entries(all).map(([name, value]) => ({
      name,
      text: textOf(value, 2),
      isString: typeof value === "string",
    }));
  } catch {
    return null;
  }
}

/** A tool's result for reading. `isMcp`: it is a `CallToolResult`, whose images and files are only named. */
export function resultText(json: string, isMcp: boolean, indent?: number): string {
  try {
    const result = readJson(json);
    const parts = isMcp && isObject(result) && Array.isArray(result.content) ? result.content.filter(isObject) : [];
    if (parts.length === 0) return textOf(result, indent);
    return parts.map(({ type, text }) => textOf(text ?? `[${textOf(type)}]`)).join("\n");
  } catch {
    // Lists cut long results.
    return json;
  }
}

function textOf(value: unknown, indent?: number): string {
  return typeof value === "string" ? value : writeJson(value, indent);
}
