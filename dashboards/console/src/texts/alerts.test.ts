import { expect, test } from "vitest";
import { wordsOf } from "./alerts";

test("a budget that runs out names the service and leads to it", () => {
  const payload = {
    scope: "service",
    scope_id: "s1",
    service: "big-model",
    threshold_percent: 80,
    spent_usd: 8,
    budget_usd: 10,
  };
  expect(wordsOf("budget_threshold", payload)).toEqual({
    state: "person",
    title: "big-model has spent 80% of its budget",
    more: "$8.00 of $10.00",
    about: { kind: "service", id: "s1" },
  });
});

test("a suspension names the agent whose cost did it, if that is known", () => {
  const payload = { service: "big-model", spent_usd: 4000, budget_usd: 10 };
  expect(wordsOf("service_suspended", payload).more).toBe("Its tasks are waiting");
  expect(wordsOf("service_suspended", { ...payload, agent: "reviewer" }).more).toBe(
    "$4,000.00 of $10.00, last charged by reviewer. Its tasks are waiting",
  );
});

test("stops say what stands still", () => {
  expect(wordsOf("stopped", { scope: "all", reason: "why" }).title).toBe("Everything is stopped");
  const agent = { scope: "agent", scope_id: "a1", name: "reviewer" };
  expect(wordsOf("stopped", agent).title).toBe("The agent reviewer is paused");
});

test("a sandbox that is lost says whose it was, and leads to what is known of it", () => {
  const payload = { sandbox_id: "b1", agent: "tester", reason: "its machine is gone" };
  expect(wordsOf("sandbox_lost", payload)).toEqual({
    state: "failed",
    title: "A sandbox of tester was lost",
    more: "its machine is gone",
    about: { kind: "sandbox", id: "b1" },
  });
});

test("an unknown kind, or a payload that is none, is still told", () => {
  expect(wordsOf("disk_is_full", { free: 1 })).toMatchObject({
    title: "Disk is full",
    more: '{"free":1}',
  });
  expect(wordsOf("run_failed", null).title).toBe("A run of a workflow failed");
});

test("a failing provider is named with its error, and leads to the failed call", () => {
  expect(wordsOf("provider_failing", { provider: "openai", service: "smart", error: "401", call_id: "c1" })).toEqual({
    state: "failed",
    title: "The provider openai is failing",
    more: "smart: 401",
    about: { kind: "call", id: "c1" },
  });
});

test("an agent's budget is called by the agent's name", () => {
  const payload = { scope: "agent", scope_id: "a1", threshold_percent: 80 };
  expect(wordsOf("budget_threshold", payload, "reviewer").title).toBe("The agent reviewer has spent 80% of its budget");
});
