import { expect, test } from "vitest";
import { numberIn } from "./numbers";

test.each([
  ["12.50", 12.5],
  ["12,50", 12.5],
  ["0,125", 0.125],
  ["1.125", 1.125],
  ["1,250.50", 1250.5],
  ["1,250,000", 1_250_000],
  [" $20. ", 20],
  ["1e-7", 1e-7],
  [" ", null],
])("%s is read as %s", (text, number) => {
  expect(numberIn(text, "$")).toBe(number);
});

test.each(["20 per month", "10-", "1,250", "1.250,50", "1,2,3", "$", "-", "0x10", "1e999", "1 000"])("%s is no number", (text) => {
  expect(numberIn(text, "$")).toBeNaN();
});
