import { NoEffect } from "./errors.js";
import { type Class, isObject, prototypesOf } from "./values.js";

/** Validates the option `noEffectErrors`. */
export function errorClasses(value: unknown = []): readonly Class[] {
  if (Array.isArray(value) && value.every(isErrorClass)) return [...value];
  throw new TypeError("noEffectErrors must be an array of classes that extend Error");
}

function isErrorClass(value: unknown): value is Class {
  if (typeof value !== "function") return false;
  // Some classes, such as `ZodError`, define for themselves which errors are their instances.
  return value === Error || value.prototype instanceof Error || Object.hasOwn(value, Symbol.hasInstance);
}

/** Returns whether a tool's error says that the tool did nothing, as the `listed` classes do. */
export function hadNoEffect(error: Error, listed: readonly Class[]): boolean {
  if (listed.some((it) => error instanceof it)) return true;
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
