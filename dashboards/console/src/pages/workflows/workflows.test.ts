import { expect, test } from "vitest";
import type { Schemas } from "@/api";
import { runCommand } from "./command";
import { latestByName } from "./latest";

test("the command for a terminal has what must be given, and survives a shell", () => {
  const schema = {
    required: ["who", "texts", "it's"],
    properties: { texts: { type: "array" }, limit: { type: "integer" } },
  };
  expect(runCommand("acme/greet", schema)).toBe(
    `devart workflow run acme/greet --var who=... --var 'texts=[]' --var 'it'\\''s=...' --follow`,
  );
});

test("each workflow has its latest five runs, oldest first", () => {
  const runs = [9, 8, 7, 6, 5, 4, 3].map((id) => ({ id: `${id}`, workflow: id === 8 ? "b" : "a" }));
  const byName = latestByName(runs as Schemas["Run"][]);
  expect(byName.get("a")?.map((run) => run.id)).toEqual(["4", "5", "6", "7", "9"]);
  expect(byName.get("b")).toHaveLength(1);
});
