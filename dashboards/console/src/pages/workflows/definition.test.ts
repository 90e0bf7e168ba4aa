import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { writeJson } from "@/api";
import { describe, locate } from "@/ui/yaml";
import { readDefinition, writeDefinition } from "./definition";

const research = readFileSync("../../agents/examples/research/workflow.yaml", "utf8");
const json = (text: string) => writeJson(readDefinition(text).definition);
const firstMistake = (text: string) => readDefinition(text).mistakes.map((it) => describe(text, it))[0];

it("reads the example workflow, also with a BOM and CRLF, and as JSON", () => {
  expect(readDefinition(research)).toMatchObject({ definition: { name: "research" }, mistakes: [] });
  expect(json(`\uFEFF${research.replaceAll("\n", "\r\n")}`)).toBe(json(research));
  expect(json(json(research))).toBe(json(research));
});

it("merges anchors, and drops the keys that only hold them", () => {
  expect(json("a: &a {x: 1}\nb: {<<: *a, y: 2}")).toBe('{"b":{"x":1,"y":2}}');
});

it("keeps every digit of a number through an edit, and drops the version", () => {
  const { definition } = readDefinition("name: a\nversion: 2\norder: 9007199254740993");
  expect(json(writeDefinition(definition as object))).toBe('{"name":"a","order":9007199254740993}');
});

it("reads numbers as the CLI does", () => {
  expect(json("zip: 01234\nv: 1.10\nhex: 0x1F\nn: 5\nm: {007: a}")).toBe(
    '{"zip":"01234","v":1.10,"hex":"0x1F","n":5,"m":{"007":"a"}}',
  );
});

it("names the line of a mistake", () => {
  expect(firstMistake("name: a\ntitle_template: {{ run.id }}")).toMatch(/^Line 2: .*quotes/);
  expect(firstMistake("name: a\ntitle_template: {{ run.id }} b")).toMatch(/^Line 2: .*quotes/);
  expect(firstMistake("name: a\nname: b")).toMatch(/^Line 2: .*unique/);
  expect(firstMistake("name: *a")).toMatch(/alias/);
  expect(firstMistake("")).toMatch(/name and templates/);
});

it("finds the text that an error of the API is about", () => {
  const marked = (field: string) => {
    const { from, to } = locate(research, field, "");
    return research.slice(from, to);
  };
  expect(marked("templates.read.for_each")).toBe("tasks.plan.result.texts");
  expect(marked("templates.summary.depends_on[0]")).toBe("read");
  expect(marked("templates.read.missing")).toBe("key");
  expect(marked("definition")).toBe("");
});
