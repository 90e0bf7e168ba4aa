import { render } from "@testing-library/react";
import { expect, it } from "vitest";
import { Cost, MoneyBar } from "./money";

function isRed(budget: { spent: number; held: number; limit: number | null; isOut?: boolean }) {
  const { container } = render(<MoneyBar bare label="model" {...budget} />);
  return container.querySelector(".bg-failed") !== null;
}

it("the bar of a budget is red when nothing more is billed to it, and only then", () => {
  expect(isRed({ spent: 9, held: 1, limit: 10 })).toBe(false);
  expect(isRed({ spent: 10, held: 0, limit: 10 })).toBe(true);
  expect(isRed({ spent: 9, held: 2, limit: 10 })).toBe(true);
  // Too little is left for what is asked.
  expect(isRed({ spent: 9, held: 0, limit: 10, isOut: true })).toBe(true);
  expect(isRed({ spent: 9, held: 0, limit: null, isOut: true })).toBe(false);
  expect(isRed({ spent: 0, held: 0, limit: 0 })).toBe(false);
});

it("a cost says how much of it is presumed", () => {
  const text = (presumed: boolean | number) => render(<Cost usd={1.54} presumed={presumed} />).container.textContent;
  expect([false, 0].map(text)).toEqual(["$1.54", "$1.54"]);
  expect([true, 1.54].map(text)).toEqual(["$1.54 (presumed)", "$1.54 (presumed)"]);
  expect(text(1.25)).toBe("$1.54 ($1.25 presumed)");
});
