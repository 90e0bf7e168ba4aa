import { expect, test } from "vitest";
import { writeJson } from "@/lib/json";
import { stepResult } from "./step-result";

test.each([
  ['{"id": 9007199254740993}', "json", '{"id":9007199254740993}'],
  ["false", "json", "false"],
  ['"42"', "json", '"42"'],
  ["Paid R-204", "text", '"Paid R-204"'],
  ["{id: 1}", "text", '"{id: 1}"'],
])("the result %s is sent as %s", (text, kind, sent) => {
  const result = stepResult(text);
  expect([result.kind, writeJson(result.value)]).toEqual([kind, sent]);
});

test("a blank result and null are left out", () => {
  for (const text of ["", " \n", "null"]) expect(stepResult(text)).toEqual({ kind: "none" });
});
