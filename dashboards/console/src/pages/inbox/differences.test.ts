import { expect, test } from "vitest";
import { type Difference, grantableFields, repeatedCalls } from "./differences";

const field = (name: string): Difference => ({ kind: "field", field: name });
const message: Difference = { kind: "message" };

test("a standing approval is offered only if all differences are fields, and never for a pattern", () => {
  expect(grantableFields([field("a"), field("a"), field("*")])).toEqual(["a"]);
  expect(grantableFields([field("a"), message])).toEqual([]);
});

test("the closest run is shown first", () => {
  const repeats = ["1", "2", "3"];
  expect(repeatedCalls({ detail: { repeats, closest: "1" } })).toEqual(["2", "3", "1"]);
  expect(repeatedCalls({ detail: { repeats } })).toEqual(["1", "2", "3"]);
});
