import { expect, test } from "vitest";
import { hasDemoProblems, isNew, problemsOf, usedShare, verdictOf } from "./state";
import type { Limit, Overview } from "./types";

const quiet: Overview = {
  stopped: false,
  spent_today_usd: 0,
  held_usd: 0,
  limits: [],
  queue: [{ status: "TODO", tasks: 0, is_more: false }],
  agents: [{ status: "IDLE", agents: 1, active_tasks: 0 }],
  waiting: [],
  hours: [],
};

const limit: Limit = {
  service_id: "1",
  service: "gpt",
  status: "ACTIVE",
  budget_usd: 10,
  spent_usd: 9,
  held_usd: 0.5,
  window_end: null,
  deferred_until: null,
};

const verdict = (overview: Overview) => verdictOf(overview, problemsOf(overview)).text;

test("without problems all is quiet, or runs", () => {
  expect(verdict(quiet)).toBe("Idle");
  expect(verdict({ ...quiet, queue: [{ status: "TODO", tasks: 1, is_more: false }] })).toBe("Running normally");
});

test("what is wrong comes before what may be", () => {
  const overview: Overview = {
    ...quiet,
    limits: [limit, { ...limit, service: "claude", status: "SUSPENDED" }],
    queue: [{ status: "FAILED", tasks: 2, is_more: false }],
    hours: [{ hour: "", done: 0, failed: 2, spent_usd: 0 }],
  };
  expect(problemsOf(overview).map((problem) => problem.tone)).toEqual(["failed", "person", "person"]);
  expect(verdict(overview)).toBe("3 problems need attention");
  expect(problemsOf({ ...overview, limits: [], queue: [] })).toEqual([]);
  expect(verdict({ ...overview, stopped: true })).toBe("Everything is stopped");
});

test("a queue without agents is wrong, and told once", () => {
  const overview: Overview = {
    ...quiet,
    agents: [],
    queue: [{ status: "TODO", tasks: 3, is_more: false }],
    waiting: [{ kind: "starved", items: 1 }],
  };
  expect(problemsOf(overview).map((problem) => problem.to)).toEqual(["/agents"]);
});

test("a budget of nothing is used up by anything", () => {
  expect(usedShare({ budget_usd: 0, spent_usd: 0, held_usd: 0 })).toBe(0);
  expect(usedShare({ budget_usd: 0, spent_usd: 0.000001, held_usd: 0 })).toBe(1);
});

test("a place where nothing ever ran is new", () => {
  expect(isNew(quiet)).toBe(false);
  expect(isNew({ ...quiet, agents: [] })).toBe(true);
});

test("only the demo's own suspended service is explained as the demo", () => {
  const isDemo = (other: Partial<Limit>) => hasDemoProblems({ ...quiet, limits: [{ ...limit, ...other }] });
  expect(isDemo({ service: "image-model", status: "SUSPENDED" })).toBe(true);
  expect(isDemo({ service: "image-model" })).toBe(false);
  expect(isDemo({ status: "SUSPENDED" })).toBe(false);
});
