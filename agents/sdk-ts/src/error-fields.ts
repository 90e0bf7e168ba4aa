// The data in a tool's error, such as the `stdout` of a failed command.
import { hasCredential } from "./credential-names.js";
import { storedParts } from "./errors.js";
import { type Class, packExactly, type Packed, unpack } from "./values.js";

/** By name, a field's value, or null if it cannot be stored. */
export type ErrorFields = Record<string, Packed | null>;

const MAX_CHARACTERS = 1024 * 1024;
// Loggers and frameworks read these on any error, so they must not throw.
const PROBED = ["cause", "errors", "code", "toJSON"];

export function recordFields(error: Error, classes: readonly Class[]): ErrorFields {
  const fields: ErrorFields = {};
  let room = MAX_CHARACTERS;
  for (const name of Object.getOwnPropertyNames(error)) {
    if (["name", "message", "stack"].includes(name)) continue;
    try {
      const packed = packExactly(Reflect.get(error, name), classes, new Map());
      const text = JSON.stringify([name, packed]);
      fields[name] = text.length <= room && !hasCredential(text) ? packed : null;
      if (fields[name]) room -= text.length;
    } catch {
      fields[name] = null;
    }
  }
  return fields;
}

/** Sets an error's fields. One that cannot be restored throws when it is read. */
export function restoreFields(error: Error, fields: ErrorFields, classes: readonly Class[]): void {
  const missing: PropertyDescriptorMap = {};
  for (const [name, packed] of Object.entries(fields)) {
    const set = (value: unknown) =>
      Object.defineProperty(error, name, { value, configurable: true, enumerable: true, writable: true });
    const get = () => {
      throw new TypeError(
        `this ${error.name} is replayed, and its field ${name} could not be stored: catch the ` +
          "error inside the tool, and return the data that you need",
      );
    };
    try {
      set(packed ? unpack(packed, classes) : get());
    } catch {
      if (!PROBED.includes(name)) missing[name] = { get, set, configurable: true };
    }
  }
  if (Object.keys(missing).length === 0) return;
  storedParts.set(error, Object.assign(new Error(error.message), error, { stack: error.stack }));
  Object.defineProperties(error, missing);
}
