import { readJson } from "@/lib/json";

/** Reads the result that a user typed for a step: JSON if it is valid, and otherwise a string. */
export function stepResult(text: string): { kind: "none" | "json" | "text"; value?: unknown } {
  if (text.trim() === "") return { kind: "none" };
  try {
    const value = readJson(text);
    // The API takes null for no result.
    return value === null ? { kind: "none" } : { kind: "json", value };
  } catch {
    return { kind: "text", value: text };
  }
}
