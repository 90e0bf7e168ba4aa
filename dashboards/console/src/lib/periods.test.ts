import { describe, expect, it } from "vitest";
import { before, daysOf, hourText, parsePeriod, parseRange, periodOf } from "./periods";

const now = Date.parse("2026-03-01T23:30:00Z");

describe("a period", () => {
  it("ends today, and has as many days as it says", () => {
    expect(periodOf("7d", now)).toEqual({ since: "2026-02-23", until: "2026-03-01" });
    expect(daysOf(periodOf("90d", now))).toHaveLength(90);
  });

  it("may be a month, also across a year", () => {
    expect(periodOf("month", now)).toEqual({ since: "2026-03-01", until: "2026-03-01" });
    expect(periodOf("last-month", now)).toEqual({ since: "2026-02-01", until: "2026-02-28" });
    expect(periodOf("last-month", Date.parse("2027-01-15T00:00:00Z"))).toEqual({
      since: "2026-12-01",
      until: "2026-12-31",
    });
  });

  it("may be yesterday, a range of days, or an hour", () => {
    expect(parsePeriod("yesterday", now)).toEqual({ since: "2026-02-28", until: "2026-02-28" });
    expect(parseRange("2026-01-30..2026-01-31", now)).toEqual({
      since: "2026-01-30T00:00:00.000Z",
      until: "2026-02-01T00:00:00.000Z",
    });
    expect(parseRange(hourText(now), now)).toEqual({
      since: "2026-03-01T23:00:00.000Z",
      until: "2026-03-02T00:00:00.000Z",
    });
  });

  it.each(["", "soon", "2026-02-02..2026-02-01", "2020-01-01..2026-01-01", "2026-13-01..2026-13-02"])(
    "is not %j",
    (text) => expect(parseRange(text, now)).toBeNull(),
  );

  it("is compared with as many days right before it", () => {
    expect(before({ since: "2026-03-01", until: "2026-03-07" })).toEqual({
      since: "2026-02-22",
      until: "2026-02-28",
    });
  });
});
