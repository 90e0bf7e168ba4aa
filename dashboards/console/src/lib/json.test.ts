import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { ExactNumber, freeMembers, isSameJson, numberOf, readAnswer, readJson, writeJson } from "./json";

describe("JSON of people and agents", () => {
  it("is written as it was read, whatever numbers are in it", () => {
    for (const text of [
      "9007199254740993",
      '{"amount":-123456789012345678901234567890,"rate":0.12345678901234567891}',
      '[1e400,[1e-400],"1e400, 9007199254740993"]',
      '{"a\\"b":"\\\\","id":1000000000000000000001}',
    ]) {
      expect(writeJson(readJson(text))).toBe(text);
    }
  });

  it("has plain numbers where they are the same", () => {
    const text = '{"a":12.500000000000000000,"b":100000000000000000000,"c":2e1,"d":0.1,"e":-0}';
    expect(readJson(text)).toEqual({ a: 12.5, b: 1e20, c: 20, d: 0.1, e: -0 });
  });

  it("is told from other JSON by each digit", () => {
    const [one, other] = ["9007199254740993", "9007199254740992"].map(readJson);
    expect(isSameJson(one, other)).toBe(false);
    expect(isSameJson({ a: one }, { a: readJson("9007199254740993") })).toBe(true);
  });

  it("says what is wrong with it", () => {
    expect(() => readJson('{"a": 9007199254740993, 01}')).toThrow();
    expect(() => readJson("0123456789012345678901")).toThrow();
  });
});

it("a number is taken as people write it", () => {
  expect(numberOf("2.50")).toBe(2.5);
  expect(numberOf("9007199254740993")).toEqual(new ExactNumber("9007199254740993"));
  expect(writeJson(numberOf("-00.12345678901234567891"))).toBe("-0.12345678901234567891");
  expect(writeJson(numberOf(".12345678901234567891"))).toBe("0.12345678901234567891");
});

it("devart's own numbers can be reckoned with, however many digits they have", () => {
  const text = '{"items":[{"average_usd":0.033333333333333333333,"payload":{"average_usd":0.033333333333333333333}}]}';
  const { items } = readAnswer(text) as { items: { average_usd: number; payload: unknown }[] };
  expect(items[0]?.average_usd).toBe(0.03333333333333333);
  expect(writeJson(items[0]?.payload)).toBe('{"average_usd":0.033333333333333333333}');
});

it("whatever may be any JSON in an answer is exact", () => {
  const types = readFileSync("src/api/schema.d.ts", "utf8");
  const any = /^ {12}(\w+)\??: (?:unknown|Record<string, never>)(?:\[\])?(?: \| null)?;$/gm;
  const names = new Set(Array.from(types.matchAll(any), ([, name]) => name ?? ""));
  // What somebody says who makes an account: no answer has it, and messages of realtime are called so.
  names.delete("data");
  expect(names).toContain("payload");
  expect([...names].filter((name) => !freeMembers.has(name))).toEqual([]);
});

it.each(["\n", "\\", '"'])("reads 8 MiB of escaped %j beside an exact number", (character) => {
  const text = `["",${JSON.stringify(JSON.stringify(character.repeat(4 * 1024 * 1024)))},9007199254740993]`;
  expect(writeJson(readJson(text)) === text).toBe(true);
}, 60_000);
