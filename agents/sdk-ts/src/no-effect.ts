import { NoEffect } from "./errors.js";
import type { Class } from "./values.js";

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
  return error instanceof NoEffect || listed.some((it) => error instanceof it);
}
