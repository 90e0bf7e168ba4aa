import { expect, test } from "vitest";
import { bridgeState, type Health, logOf, sidecarsOf, standsStill, totalsOf } from "./health";

const health: Health = {
  maintenance: { seconds_since_success: 0.4, put_off: 0 },
  gateways: [],
  needs_gateway: false,
  bridges: [],
  sandbox_runners: [],
  outbox: [
    { topic: "telegram.alert", waiting: 2, leased: 1, buried: 0, oldest_at: null, last_error: null },
    { topic: "rabbitmq.task", waiting: 0, leased: 0, buried: 7, oldest_at: null, last_error: null },
  ],
};

test("a bridge with topics and without connections is down", () => {
  expect(bridgeState({ name: "telegram", topics: ["telegram.alert"], connections: 0 })).toBe("failed");
  expect(bridgeState({ name: "telegram", topics: ["telegram.alert"], connections: 2 })).toBe("done");
  expect(bridgeState({ name: "github", topics: [], connections: 0 })).toBe("off");
});

test("the log of the bridge to RabbitMQ is not that of RabbitMQ", () => {
  expect(["rabbitmq", "telegram"].map((name) => logOf({ name }))).toEqual(["rabbitmq-bridge", "telegram"]);
});

test("what was given up is not on its way", () => {
  expect(totalsOf(health)).toEqual({ underway: 3, buried: 7 });
});

test("time-driven work stands still after a minute", () => {
  expect(standsStill(health)).toBe(false);
  const maintenance = { seconds_since_success: 61, put_off: 0 };
  expect(standsStill({ ...health, maintenance })).toBe(true);
});

test("the sandbox runner is named for what it is, and is not healthy while it reports a problem", () => {
  const bridges = [{ name: "kubernetes", topics: [], connections: 2 }];
  const shown = (...sandbox_runners: Health["sandbox_runners"]) =>
    sidecarsOf({ ...health, bridges, sandbox_runners }).map((it) => [it.name, bridgeState(it)]);
  expect(shown({ name: "local", is_alive: true, problem: null })).toEqual([["sandbox (local)", "done"]]);
  expect(shown({ name: "kubernetes", is_alive: true, problem: "no cluster" })).toEqual([
    ["sandbox (kubernetes)", "person"],
  ]);
  expect(shown({ name: "kubernetes", is_alive: false, problem: null })).toEqual([["sandbox", "off"]]);
});
