import { expect, test } from "vitest";
import type { InboxItem } from "@/ui/waiting";
import { closestLast, explainRepetition } from "./repetition";

const asked = (detail = {}) => ({ approval: { detail: { repeats: ["1", "2", "3"], ...detail } } }) as InboxItem;

test("the closest run is shown first", () => {
  expect(closestLast(asked({ closest: "1" }))).toEqual(["2", "3", "1"]);
  expect(closestLast(asked())).toEqual(["1", "2", "3"]);
});

test("the explanation has the reason, and says what the decision covers", () => {
  expect(explainRepetition(asked(), "succeeded")).toMatch(/asked again.*earlier result.*all 3 earlier calls/);
  expect(explainRepetition(asked({ reason: "failed" }), "failed")).toMatch(/failed.*without running.*only the call shown/);
  expect(explainRepetition(asked({ reason: "renamed" }), "succeeded")).toMatch(/new name.*earlier result.*only the call/);
  expect(explainRepetition(asked({ fields: ["invoice"] }), "succeeded")).toMatch(/only the call shown/);
});
