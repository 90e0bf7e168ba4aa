import { expect, it } from "vitest";
import { readJson } from "@/lib/json";
import { changesOf, removedFrom } from "./changes";

it("what was not changed is not sent", () => {
  const before = { name: "a", limit: 5 as number | null, at: [50, 80] };
  expect(changesOf(before, { ...before })).toEqual({});
  expect(changesOf(before, { name: "a", limit: null, at: [50] })).toEqual({ limit: null, at: [50] });
});

it("another last digit is a change, and so is null where there was nothing", () => {
  const numbers = (text: string) => readJson(text) as Record<string, unknown>;
  const after = numbers('{"id": 9007199254740993}');
  expect(changesOf(numbers('{"id": 9007199254740992}'), after)).toEqual(after);
  expect(changesOf({}, { who: null })).toEqual({ who: null });
});

it("what was taken away is known by its name", () => {
  expect(removedFrom({ who: "Ada", where: null }, { who: undefined })).toEqual(["where"]);
});
