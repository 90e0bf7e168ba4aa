import { expect, test } from "vitest";
import { currentOf, gapsOf, literal, revisionOf } from "./revision";

const prompt = "Keep {{ name }} and {% raw %}";
const assign = { prompt: literal(prompt), script: "make fix\n", goal: "true", labels: ["a", "b"] };
const before = currentOf({ name: "w", templates: [{ key: "change", max_parallel: 10, assign }] });

test("a revision starts with the current instructions, and sends only what was changed", () => {
  expect(before).toMatchObject({ prompt, script: "make fix\n", labels: "a, b", max_open: 10 });
  expect(revisionOf(before, { ...before, note: " " })).toEqual({});
  expect(revisionOf(before, { ...before, script: "make\n", goal: "", labels: "" })).toEqual({ script: "make\n", goal: "", labels: [] });
});

test("the prompt and the limit cannot be removed", () => {
  expect(Object.values(gapsOf(before, before))).toEqual([undefined, undefined]);
  expect(gapsOf(before, { ...before, prompt: " " }).prompt).toBeDefined();
  for (const max_open of [null, 0, 1.5, 10_001]) expect(gapsOf(before, { ...before, max_open }).max_open).toMatch(/^Enter a whole number/);
});
