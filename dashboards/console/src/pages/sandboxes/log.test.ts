import { describe, expect, it } from "vitest";
import { added, readable } from "./log";

describe("a log", () => {
  it("keeps its end, from the beginning of a line on", () => {
    const line = `${"x".repeat(99)}\n`;
    const log = added(line.repeat(2_000), "the last");
    expect(log.length).toBeLessThanOrEqual(200_000);
    expect(log.startsWith("x".repeat(99))).toBe(true);
    expect(log.endsWith("\nthe last")).toBe(true);
  });

  it("keeps the end of a line that is too long by itself", () => {
    expect(added("a".repeat(200_000), "b")).toHaveLength(200_000);
  });

  it("is read without what moves a terminal", () => {
    expect(readable("\u001b[1;31mred\u001b[0m \u001b]0;title\u0007plain\r\n")).toBe("red plain\n");
    expect(readable("\u001b]0;a\nFAILED\n\u0007")).toContain("FAILED");
    expect(readable("[1] a\tb")).toBe("[1] a\tb");
  });
});
