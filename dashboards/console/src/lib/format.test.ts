import { expect, it } from "vitest";
import { formatDuration, formatExactMoney, formatMoney, formatMoneyPair, formatExactTime, formatTime, safeUrl } from "./format";

it("money is shown to the cent, or to two significant digits", () => {
  expect(formatMoney(1234.5)).toBe("$1,234.50");
  expect(formatMoney(0)).toBe("$0.00");
  expect(formatMoney(0.0042)).toBe("$0.0042");
  expect([0.03, 0.0342, 0.5, 0.000001, -0.004].map(formatMoney)).toEqual([
    "$0.03",
    "$0.034",
    "$0.50",
    "$0.000001",
    "-$0.004",
  ]);
  expect(formatMoney(0.3 - 0.1 - 0.2)).toBe("$0.00");
  expect(formatMoney(null)).toBe("–");
  expect(formatExactMoney(0.0042)).toBe("$0.004200");
});

it("amounts that are compared can be told apart", () => {
  expect(formatMoneyPair(0.025, 0.0312)).toEqual(["$0.025", "$0.0312"]);
  expect(formatMoneyPair(10, 10.0004)).toEqual(["$10.00", "$10.0004"]);
  expect(formatMoneyPair(10, 25)).toEqual(["$10.00", "$25.00"]);
});

it("durations have two units at most", () => {
  expect([840, 3_240, 59_000, 252_000, 7_500_000, 273_600_000].map(formatDuration)).toEqual([
    "840 ms",
    "3.2 s",
    "59 s",
    "4 m 12 s",
    "2 h 5 m",
    "3 d 4 h",
  ]);
});

it("times are told from now", () => {
  const now = Date.parse("2026-12-23T12:00:00Z");
  expect(formatTime("2026-12-23T11:59:58Z", now)).toBe("now");
  expect(formatTime("2026-12-23T11:55:00Z", now)).toBe("5 m ago");
  expect(formatTime("2026-12-23T15:00:00Z", now)).toBe("in 3 h");
  expect(formatTime("2026-01-31T12:00:00Z", now)).toBe("Jan 31, 2026");
});

it("an address from data can only open a page", () => {
  expect(safeUrl("https://example.org/a")).toBe("https://example.org/a");
  expect(safeUrl("javascript:alert(1)")).toBeUndefined();
  expect(safeUrl("not an address")).toBeUndefined();
});

it("says that a time is unknown when it is none", () => {
  expect(formatTime("infinity")).toBe("–");
  expect(formatExactTime("infinity")).toBe("infinity");
});
