import { describe, expect, it } from "vitest";
import { growth, seriesOf, usageText } from "./spending";

const period = { since: "2026-01-01", until: "2026-01-03" };
const usage = (day: string, service: string, spent_usd: number) => ({
  day,
  service_id: service,
  service,
  spent_usd,
  calls: 1,
});

describe("spending per day", () => {
  it("has each day, also those on which nothing was spent", () => {
    expect(seriesOf([usage("2026-01-02", "a", 2)], period, "Others")).toEqual([
      { label: "a", values: [0, 2, 0] },
    ]);
  });

  it("shows the dearest services, and the others together", () => {
    const all = ["a", "b", "c", "d", "e", "f"].map((it, at) => usage("2026-01-01", it, at + 1));
    const series = seriesOf(all, period, "Others");
    expect(series.map(({ label }) => label)).toEqual(["f", "e", "d", "c", "Others"]);
    expect(series.at(-1)?.values).toEqual([3, 0, 0]);
  });
});

it("knows no growth from nothing", () => {
  expect(growth(3, 2)).toBe(0.5);
  expect(growth(3, 0)).toBeNull();
});

it("says what was used, whatever agents wrote there", () => {
  expect(usageText({ input_token: 1200, odd: null, call: 1 }, String)).toBe("1200 input tokens, 1 call");
  expect(usageText("nonsense", String)).toBe("");
});
