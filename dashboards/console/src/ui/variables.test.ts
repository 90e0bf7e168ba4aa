import { expect, test } from "vitest";
import {
  errorsByVariable,
  missingOf,
  neededFirst,
  startingValues,
  summaryOf,
  takesNothing,
} from "./variables";

const schema = {
  required: ["who", "texts", "loud", "where"],
  properties: {
    who: { type: "string" },
    texts: { type: "array" },
    loud: { type: "boolean" },
    where: { type: "object" },
    limit: { type: "integer", default: 100 },
  },
};

test("a form begins with defaults, and with something empty where something must be", () => {
  expect(startingValues(schema)).toEqual({ texts: [], loud: false, where: {}, limit: 100 });
  expect(missingOf(schema, startingValues(schema))).toBe('Variables must have the field "who".');
  expect(missingOf(schema, { ...startingValues(schema), who: "Ada" })).toBeUndefined();
});

test("what must be given comes first", () => {
  const { properties } = neededFirst({ ...schema, required: ["where", "who"] });
  expect(Object.keys(properties ?? {})).toEqual(["where", "who", "texts", "loud", "limit"]);
});

test("a schema that declares nothing has no form", () => {
  expect(takesNothing({})).toBe(true);
  expect(takesNothing({ type: "object", properties: {} })).toBe(true);
  expect(takesNothing(schema)).toBe(false);
  expect(takesNothing({ required: ["who"] })).toBe(false);
});

test("a refusal is told beside the variable that it is about", () => {
  expect(errorsByVariable("Variables.who must be a string.")).toEqual({ who: "Must be a string." });
  expect(errorsByVariable("Variables.texts.2.url must not be empty.")).toEqual({
    texts: "texts.2.url must not be empty.",
  });
  expect(errorsByVariable('Variables must have the field "who".')).toEqual({
    who: "This field is required.",
  });
  expect(errorsByVariable("Something else.")).toEqual({ "": "Something else." });
  expect(errorsByVariable(null)).toEqual({});
});

test("variables in a line tell runs apart", () => {
  expect(summaryOf({ texts: ["a", "b"], who: "Ada", pull: { title: "Mend it" }, raw: { a: 1 }, more: 1 })).toBe(
    "who: Ada, pull: Mend it, raw: {…}",
  );
  expect(summaryOf(null)).toBe("");
});
