import { describe, expect, it } from "vitest";
import type { Schemas } from "@/api";
import { attemptErrors } from "./attempt-errors";
import { changesOf, emptyTask, gapsOf, newTask } from "./fields";
import { spansOf } from "./spans";
import { byColumn, obstacles, type Task } from "./task";

const task = (id: string, status: Task["status"]) => ({ id, status }) as Task;

it("a card stands where its task says, the newest first", () => {
  const columns = byColumn([task("1", "TODO"), task("2", "DONE"), task("3", "DONE"), task("1", "DONE")]);
  const ids = columns.map((column) => column.map(({ id }) => id));
  expect(ids).toEqual([[], [], [], [], ["3", "2", "1"], [], []]);
});

it("what cannot be done says why", () => {
  expect(obstacles(task("1", "IN_PROGRESS"))).toMatchObject({ cancel: null, pause: null });
  expect(obstacles(task("1", "IN_PROGRESS")).remove).not.toBeNull();
  expect(obstacles(task("1", "FAILED"))).toMatchObject({ edit: null, retry: null, remove: null });
  expect(obstacles(task("1", "WAITING")).edit).not.toBeNull();
  expect(obstacles(task("1", "DONE")).cancel).not.toBeNull();
});

describe("a form", () => {
  it("leaves out what was left empty", () => {
    const body = newTask({ ...emptyTask, title: " Report " });
    expect(body).toEqual({
      title: "Report",
      payload: {},
      priority: "MEDIUM",
      required_capabilities: [],
      max_retries: 3,
    });
  });

  it("sends what has changed, and null for what was cleared", () => {
    const before = { ...emptyTask, title: "a", description: "b" };
    expect(changesOf(before, before)).toEqual({});
    expect(changesOf(before, { ...before, description: "" })).toEqual({ description: null });
  });
});

it("a timeline has the steps in their attempts, and no bar for what ended in an instant", () => {
  const at = (second: number) => new Date(second * 1_000).toISOString();
  const phase = (id: number, status: Task["status"], attempt = 0) => ({
    id,
    status,
    since: at(id),
    until: at(id + 1),
    attempt,
    agent_id: null,
    agent: null,
    spent_usd: null,
    held_usd: null,
    detail: null,
  });
  const timeline: Schemas["Timeline"] = {
    phases: [phase(1, "TODO"), phase(2, "IN_PROGRESS", 1), phase(3, "TODO"), phase(4, "IN_PROGRESS", 2), phase(5, "DONE")],
    has_earlier: false,
    steps: [
      {
        key: "read",
        effect: "pure",
        status: "DONE",
        attempt: 2,
        tries: 1,
        error: null,
        cost_usd: null,
        held_usd: null,
        started_at: at(4),
        finished_at: at(5),
      },
    ],
    children: [],
    has_more_children: false,
  };
  const spans = spansOf(timeline).map(({ id, state, depth }) => [id, state, depth ?? 0]);
  expect(spans).toEqual([
    ["phase:1", "queued", 0],
    ["phase:2", "failed", 0],
    ["phase:3", "queued", 0],
    ["phase:4", "done", 0],
    ["step:read", "done", 1],
  ]);

  const call = (id: string, attempt: number, second: number) =>
    ({ id, attempt, created_at: at(second), outcome: "succeeded" }) as Schemas["ModelCall"];
  const withCalls = spansOf(timeline, [call("c", 2, 4.5), call("b", 2, 3.9), call("a", 1, 2)]);
  expect(withCalls.map(({ id }) => id).join(" ")).toBe(
    "phase:1 phase:2 call:a phase:3 phase:4 call:b step:read call:c",
  );

  const keys = [`tool:send:${"0".repeat(32)}:1`, "tool:mine"];
  const steps = timeline.steps.flatMap((step) => keys.map((key) => ({ ...step, key })));
  const tool = { id: "t", tool: "send", attempt: 2, created_at: at(4.5), outcome: "unknown" } as Schemas["ToolCall"];
  expect(spansOf({ ...timeline, steps }, [], [tool]).slice(4)).toMatchObject([
    { id: "step:tool:mine" },
    { id: "tool:t", end: at(4.5) },
  ]);
  const inherited = steps.map((step) => ({ ...step, attempt: 0 }));
  expect(spansOf({ ...timeline, steps: inherited })).toEqual(spansOf({ ...timeline, steps: [] }));
});

it("each failed attempt has its error, also one that repeats the previous error", () => {
  const history: [Task["status"], number, string?][] = [
    ["IN_PROGRESS", 1],
    ["SCHEDULED", 1, "timeout"],
    ["IN_PROGRESS", 2],
    ["WAITING", 2],
    ["IN_PROGRESS", 3],
    ["FAILED", 3],
  ];
  const phases = history.map(
    ([status, attempt, error], id) => ({ id, status, attempt, detail: error && { error } }) as Schemas["Phase"],
  );
  expect(attemptErrors(phases).map(({ attempt, error }) => [attempt, error])).toEqual([
    [3, "timeout"],
    [1, "timeout"],
  ]);
});

it("the number of retries is from 0 to 100", () => {
  const errorOf = (max_retries: number) => gapsOf({ ...emptyTask, max_retries }).max_retries;
  for (const count of [0, 100]) expect(errorOf(count)).toBeUndefined();
  for (const count of [-1, 101]) expect(errorOf(count)).toBe("Enter a whole number from 0 to 100.");
});
