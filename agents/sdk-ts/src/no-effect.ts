import { NoEffect } from "./errors.js";
import { isObject, prototypesOf } from "./values.js";

/** Returns whether a tool's error says that the tool did nothing. */
export function hadNoEffect(error: Error): boolean {
  const classes = prototypesOf(error).map((it) => it.constructor.name);
  // LangChain's `ToolException` does not count: its MCP client throws that for a timeout too.
  if (error instanceof NoEffect || classes.includes("ToolInputParsingException")) return true;
  // API clients wrap the error of `fetch` in one of their own.
  const isWrapper = classes.some((it) => it.includes("Connect"));
  const failure = isWrapper && error.cause instanceof Error ? error.cause : error;
  return isRefusal(failure) || isRefusal(failure.cause);
}

function isRefusal(error: unknown): boolean {
  return isObject(error) && "code" in error && error.code === "ECONNREFUSED";
}
