import { expect, it } from "vitest";
import { errorParts } from "./error-parts";

const trace = 'Traceback (most recent call last):\n  File "a.py", line 1\n    x["a"]\nKeyError: a';

it.each([
  [`KeyError: a\n\n${trace}\n`, "KeyError: a", trace],
  [`${trace}\n`, "KeyError: a", trace],
  ["TypeError: x\r\n    at main (a.js:1)", "TypeError: x", "    at main (a.js:1)"],
  ["lease expired", "lease expired", ""],
])("an error is split into its message and its traceback: %#", (error, summary, detail) => {
  expect(errorParts(error)).toEqual({ summary, detail });
});
