import { render } from "@testing-library/react";
import { expect, it } from "vitest";
import { Markdown } from "./markdown";

const shown = (text: string, phrase = "") => render(<Markdown text={text} phrase={phrase} />).container;
const all = (root: Element, selector: string) => [...root.querySelectorAll(selector)].map((it) => it.textContent);

it("renders emphasis, lists and tables, and marks the phrase in any case", () => {
  const root = shown("**Refund** of $5 (net)\n\n- a refund\n\n| item |\n|---|\n| cup |", "REFUND");
  expect([all(root, "strong"), all(root, "li"), all(root, "td")]).toEqual([["Refund"], ["a refund"], ["cup"]]);
  expect(all(root, "mark")).toEqual(["Refund", "refund"]);
  expect(all(shown("of $5 (net)", "$5 ("), "mark")).toEqual(["$5 ("]);
});

it("loads and runs nothing, and keeps HTML as text", () => {
  const root = shown("![chart](https://example.org/c.png) [run](javascript:alert(1)) [admin](/settings) <b>bold</b>\n\n<img src=x>");
  expect(all(root, "img, b")).toEqual([]);
  expect([...root.querySelectorAll("a")].map((it) => it.href)).toEqual(["https://example.org/c.png"]);
  expect(root.textContent).toContain("run admin <b>bold</b>");
  expect(root.textContent).toContain("<img src=x>");
});
