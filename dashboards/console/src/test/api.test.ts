import { describe, expect, it } from "vitest";
import { address } from "@/api/client";
import { ApiError, asSentence, explain } from "@/api/problem";
import { queryClient } from "@/api/queries";
import { isAtLeast } from "@/api/roles";
import { missing, newIn } from "@/live/list";
import { errorsOf } from "@/ui/form";

it("an address has its parameters filled in, and no empty ones", () => {
  const given = { path: { id: "a/b" }, query: { status: "TODO", q: "", cursor: null, limit: 5 } };
  expect(address("/api/tasks/{id}/events", given)).toBe(
    "/api/tasks/a%2Fb/events?status=TODO&limit=5",
  );
  expect(address("/api/tasks", {})).toBe("/api/tasks");
});

it("an answer that comes again keeps each member, whatever its name", () => {
  for (const attempt of [1, 2]) {
    const answer = `{"attempt":${attempt},"payload":{"__proto__":{"a":1}}}`;
    queryClient.setQueryData(["tasks"], JSON.parse(answer));
    expect(JSON.stringify(queryClient.getQueryData(["tasks"]))).toBe(answer);
  }
});

describe("a refusal", () => {
  const refusal = (field?: string) =>
    new ApiError(422, { code: "invalid_argument", detail: "title must not be empty", field });

  it("goes to the field that it names", () => {
    const names = ["title", "templates"];
    expect(errorsOf(refusal("title"), names)).toEqual({ title: "Title must not be empty." });
    expect(Object.keys(errorsOf(refusal("templates[0].key"), names))).toEqual(["templates"]);
  });

  it("stands above the form when no field has that name", () => {
    expect(Object.keys(errorsOf(refusal("run_at"), ["title"]))).toEqual([""]);
    expect(Object.keys(errorsOf(refusal(), ["title"]))).toEqual([""]);
  });

  it("names its argument in words", () => {
    expect(explain(new ApiError(422, { detail: "task_budget_usd must be positive", field: "task_budget_usd" }))).toBe("Task budget must be positive.");
  });

  it("reads as a sentence, and leaves names as they are", () => {
    expect(asSentence("you may not do this")).toBe("You may not do this.");
    expect(asSentence("run_at must be later")).toBe("run_at must be later.");
    expect(asSentence("Is that right?")).toBe("Is that right?");
  });
});

it("who may more may less, and who has no role may nothing", () => {
  expect(isAtLeast("admin", "supervisor")).toBe(true);
  expect(isAtLeast("viewer", "supervisor")).toBe(false);
  expect(isAtLeast(null, "viewer")).toBe(false);
  expect(isAtLeast("agent", "viewer")).toBe(false);
});

const rows = (ids: string) => ids.split("").map((id) => ({ id }));

it("what a list's head no longer has has left the list; what is below it may be there", () => {
  expect([...missing(rows("gfedcba"), rows("hgfdc"))]).toEqual(["e"]);
  expect([...missing(rows("ba"), rows("dc"))]).toEqual([]);
});

it("only what was not there before is new, not what was not loaded yet", () => {
  expect([...newIn(rows("hgfedc"), rows("fd"), true)]).toEqual(["h", "g", "e"]);
  // All were loaded, so whatever is more has come in.
  expect([...newIn(rows("fdc"), rows("fd"), false)]).toEqual(["c"]);
  expect([...newIn(rows("cb"), rows(""), false)]).toEqual(["c", "b"]);
  expect([...newIn(rows("fd"), rows("fdc"), true)]).toEqual([]);
});
