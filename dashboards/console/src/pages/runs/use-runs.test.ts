import { expect, test } from "vitest";
import type { Schemas } from "@/api";
import { fixedList } from "@/live";
import { withLatest } from "./use-runs";

function run(id: string, status: Schemas["RunStatus"]): Schemas["Run"] {
  return {
    id,
    status,
    workflow: "w",
    workflow_id: "1",
    version: 1,
    variables: {},
    trust: "internal",
    started_at: "2026-01-01T00:00:00Z",
    started_by: null,
    finished_at: null,
    forked_from: null,
    schedule_id: null,
    reason: null,
    cost_usd: null,
    templates_done: 0,
    templates_total: 1,
  };
}

test("runs change in place, and new ones are only counted", () => {
  const list = fixedList([run("2", "RUNNING"), run("1", "COMPLETED")]);
  const latest = [run("4", "RUNNING"), run("3", "COMPLETED"), run("2", "FAILED")];
  const all = withLatest(list, latest);
  expect(all.rows.map((it) => `${it.id} ${it.status}`)).toEqual(["2 FAILED", "1 COMPLETED"]);
  expect(all.news).toBe(2);
  expect(withLatest(list, latest, "RUNNING").news).toBe(1);
});
