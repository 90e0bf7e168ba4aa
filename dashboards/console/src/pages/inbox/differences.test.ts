import { expect, test } from "vitest";
import type { Schemas } from "@/api";
import type { Difference } from "@/ui/waiting";
import { grantableFields, grouped, onceRuns } from "./differences";

const field = (name: string, call_id = "1"): Difference => ({ kind: "field", key: `field:${name}`, field: name, call_id });
const message: Difference = { kind: "message", key: "call:1", call_id: "1" };

test("the fields of one recorded call are shown together", () => {
  const groups = grouped([field("a"), field("b"), field("a", "2"), message]);
  expect(groups.map(({ fields }) => fields)).toEqual([["a", "b"], ["a"], []]);
});

test("a standing approval is offered only if all differences are fields, and never for a pattern", () => {
  expect(grantableFields([field("a"), field("a", "2"), field("*")])).toEqual(["a"]);
  expect(grantableFields([field("a"), message])).toEqual([]);
});

test("a task has done the once calls that ran or may have", () => {
  const call = (id: string, more = {}) => ({ id, effect: "once", outcome: "succeeded", ...more }) as Schemas["ToolCall"];
  const others = [{ replayed: true }, { outcome: "waiting" }, { outcome: "rejected" }, { effect: "pure" }];
  const calls = [call("new", { outcome: "failed" }), ...others.map((more) => call("other", more)), call("old")];
  expect(onceRuns(calls)).toEqual(["old", "new"]);
});
