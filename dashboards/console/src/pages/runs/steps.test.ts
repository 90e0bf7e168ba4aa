import { expect, test } from "vitest";
import type { Schemas } from "@/api";
import { detailOf, forkable, heldSteps, isReused, likelyFork, stateOf, wordOf } from "./steps";

type Step = Schemas["RunTemplate"];

function step(key: string, status: Step["status"], more: Partial<Step> = {}): Step {
  const counts = { cost_usd: 0, depends_on: [], done: 0, failed: 0, level: 0, position: 0 };
  const unknown = { finished_at: null, items: null, reason: null, started_at: null, task_id: null };
  return { ...counts, ...unknown, key, status, ...more };
}

test("a step that no agent took waits for its turn, for a person or for an event", () => {
  const asking = { status: "AWAITING_APPROVAL", waits_for: "people" } as const;
  const waiting = { status: "WAITING", waits_for: "event" } as const;
  const begun = step("a", "IN_PROGRESS", { started_at: "2026-01-01T00:00:00Z" });
  expect(stateOf(step("a", "BLOCKED"), undefined)).toBe("waiting");
  expect(stateOf(step("a", "IN_PROGRESS"), undefined)).toBe("queued");
  expect(stateOf(step("a", "IN_PROGRESS"), asking)).toBe("person");
  expect(stateOf(begun, undefined)).toBe("working");
  expect(stateOf(begun, waiting)).toBe("waiting");
  expect(wordOf(begun, waiting)).toBe("Awaiting event");
  expect(stateOf(step("a", "DONE"), undefined)).toBe("done");
});

test("one waiting task holds a step, but no list whose others go on; a question to people holds both", () => {
  const steps = [step("one", "IN_PROGRESS"), step("many", "IN_PROGRESS", { items: 9 })];
  const templates = [
    { id: "1", key: "one" },
    { id: "2", key: "many" },
  ];
  const waiting = { status: "WAITING", waits_for: "event" } as const;
  const asking = { status: "AWAITING_APPROVAL", waits_for: "people" } as const;
  const held = (of: typeof waiting | typeof asking) =>
    heldSteps(steps, templates, [
      { ...of, template_id: "1" },
      { ...of, template_id: "2" },
      { ...of, template_id: null },
    ]);
  expect([...held(waiting).keys()]).toEqual(["one"]);
  expect([...held(asking).keys()]).toEqual(["one", "many"]);
});

test("a new run begins where all before it has ended well", () => {
  const steps = [
    step("plan", "DONE"),
    step("read", "FAILED", { depends_on: ["plan"] }),
    step("check", "SKIPPED", { depends_on: ["plan"] }),
    step("tell", "CANCELLED", { depends_on: ["read", "check"] }),
    step("after", "CANCELLED", { depends_on: ["tell"] }),
  ];
  expect(forkable(steps).map((it) => it.key)).toEqual(["plan", "read", "check"]);
  expect(likelyFork(steps)).toBe("read");
  expect(likelyFork([step("plan", "DONE")])).toBe("plan");
  expect(likelyFork([])).toBeNull();
});

test("below its name stands how far a step is, what it took and cost", () => {
  const times = { started_at: "2026-01-01T00:00:00Z", finished_at: "2026-01-01T00:01:05Z" };
  const read = step("read", "DONE", { items: 40, done: 39, cost_usd: 1.5, ...times });
  expect(detailOf(read)).toBe("39 of 40 · 1 m 5 s · $1.50");
  expect(detailOf(step("a", "BLOCKED"))).toBe("");
});

test("what a fork took over is told apart from what it did", () => {
  const run = { forked_from: "1" };
  expect(isReused(step("a", "DONE"), run)).toBe(true);
  expect(isReused(step("a", "DONE"), { forked_from: null })).toBe(false);
});
