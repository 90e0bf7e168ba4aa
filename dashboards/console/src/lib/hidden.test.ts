import { expect, test } from "vitest";
import { pieces, spelledOut } from "./hidden";

test("a plain text is one piece", () => {
  expect(pieces("git push\n\tmain")).toEqual([{ text: "git push\n\tmain", code: null, times: 1 }]);
  expect(pieces("")).toEqual([]);
});

test("what turns the direction of reading is shown", () => {
  const codes = pieces("rm \u202Ef-\u202C x").map((piece) => piece.code);
  expect(codes).toEqual([null, "U+202E", null, "U+202C", null]);
});

test("the same character many times is one piece", () => {
  expect(pieces("a\0\0\0b")[1]).toEqual({ text: "\0\0\0", code: "U+0000", times: 3 });
});

test("an emoji stays whole, a joiner in a word does not", () => {
  expect(pieces("👩🏽‍💻 ❤️").length).toBe(1);
  expect(pieces("ad\u200dmin").map((piece) => piece.code)).toContain("U+200D");
  expect(pieces("rm\ufe0f").map((piece) => piece.code)).toEqual([null, "U+FE0F"]);
});

test("spelled out, hidden characters have their names", () => {
  expect(spelledOut("a\u200bb")).toBe("a⟦U+200B⟧b");
});
