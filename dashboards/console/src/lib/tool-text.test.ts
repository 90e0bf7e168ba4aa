import { expect, test } from "vitest";
import { argumentsOf, resultText } from "./tool-text";

test("arguments keep their digits and their types", () => {
  expect(argumentsOf('{"__proto__":"5","ids":[9007199254740993],"n":5}')).toEqual([
    { name: "__proto__", text: "5", isString: true },
    { name: "ids", text: "[\n  9007199254740993\n]", isString: false },
    { name: "n", text: "5", isString: false },
  ]);
  expect(argumentsOf("{}")).toEqual([]);
});

test.each(['{"to":"eve","to":"ann"}', '{"a":{"n":1,"\\u006e":2}}', '{"cut":"of', "[1]"])(
  "%s is not shown as fields",
  (json) => expect(argumentsOf(json)).toBeNull(),
);

test("only a tool server's result is reduced to its content", () => {
  const result = '{"content":[{"type":"text","text":"Saved"},{"type":"image","data":"AAAA"}]}';
  expect(resultText(result, true)).toBe("Saved\n[image]");
  expect(resultText(result, false)).toBe(result);
  expect(resultText('{"content":[],"structuredContent":{"n":1}}', true)).toContain('{"n":1}');
  expect(resultText('{"content":[{"ty', true)).toBe('{"content":[{"ty');
});
