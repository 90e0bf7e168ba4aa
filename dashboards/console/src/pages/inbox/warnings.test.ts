import { expect, it } from "vitest";
import { warningsOf } from "./warnings";

it("a request warns only after a restore or a change", () => {
  const restored = "The database was restored, so this may have happened already.";
  const both = warningsOf({ summary: `${restored} Call the tool pay`, detail: { after_change: "Now: INV-2" } });
  expect(both.map(({ text }) => text)).toEqual([restored, "Now: INV-2"]);
  expect(warningsOf({ summary: "Call the tool pay", detail: null })).toEqual([]);
});
