import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { describe, it } from "node:test";
import { setTimeout } from "node:timers/promises";
import { compileFunction } from "node:vm";
import { createOpenAI } from "@ai-sdk/openai";
import { generateText, stepCountIs } from "ai";
import { NoEffect, TaskStopped } from "devart";
import OpenAI from "openai";
import { z } from "zod";
import { Present } from "../dist/present.js";
import { admin, assertTask, decide, eventually, pending, register } from "./support.mjs";

const SUITE = { concurrency: true, timeout: 120_000 };

class Customer {
  since = new Date(0);
  orders = [];
}

class Counter {
  #count = 0;
  get count() {
    return this.#count;
  }
  add() {
    this.#count++;
  }
}

/** Mastra's class, as far as the SDK reads it. */
class RequestContext {
  constructor(entries) {
    this.registry = new Map(Object.entries(entries));
  }
  entries() {
    return this.registry.entries();
  }
  toJSON() {
    return Object.fromEntries(this.registry);
  }
}

/** Runs the openai package's agent loop, which calls each tool in turn. Errors go to the model. */
async function converse(agent, tools, stream = false) {
  const lines = Object.keys(tools).map((name) => `call ${name} {"text": "Hello there, Ada"}`);
  const runner = new OpenAI(await agent.gateway()).chat.completions.runTools({
    model: "mock",
    stream,
    messages: [
      { role: "system", content: `mock:reword The time is ${Date.now()}.` },
      { role: "user", content: lines.join("\n") },
    ],
    tools: Object.entries(tools).map(([name, tool]) => ({
      type: "function",
      function: {
        name,
        parameters: {},
        parse: JSON.parse,
        function: (input) => tool(input).catch(String),
      },
    })),
  });
  return runner.finalContent();
}

/** Runs `work` in two attempts of a task, and returns the task and both results. */
async function twice(work, options) {
  const { agent, create, run, warnings } = await register(options);
  const [id, seen] = [await create(), []];
  const handler = async (task) => {
    seen.push(await work(agent, task));
    await task.waitForEvent("test.resume", { key: id });
  };
  await run(handler);
  await assertTask(id, { last_error: null });
  await agent.emitEvent("test.resume", { key: id });
  await run(handler);
  return { id, seen, warnings, again: () => run(handler) };
}

describe("approvals and waits", SUITE, () => {
  for (const [wait, stream] of [
    [0, false],
    [0, true],
    [600, false],
  ]) {
    it(`acts once in a sub-agent, with wait ${wait} and stream ${stream}`, async () => {
      const { agent, create, run, warnings } = await register();
      const [id, emails, refunds] = [await create(), [], []];
      const email = agent.tool("email", (input) => emails.push(input), { effect: "once" });
      const refund = agent.tool("refund", (input) => refunds.push(input), { approval: true, wait });
      const billing = agent.tool("billing", () =>
        converse(agent, { refund }, stream).catch(String), { effect: "idempotent" },
      );
      const attempt = wait ? 1 : 2;
      const running = run(() => converse(agent, { email, billing }, stream), { maxTasks: attempt });
      const { action } = await decide(id, "approve");
      await running;
      await assertTask(id, { status: "DONE", attempt });
      assert.deepEqual(
        refunds.map((it) => `refund ${JSON.stringify(it)}`),
        [action],
      );
      assert.notEqual(refunds[0].text, "Hello there, Ada");
      const { items } = await admin("GET", `/model-calls?task_id=${id}`);
      assert.deepEqual(
        [items.filter((it) => !it.replayed).length, emails.length, warnings],
        [5, 1, []],
      );
    });
  }

  for (const [cause, wait] of [
    ["the wait ends", 1],
    ["the agent stops", 600],
  ]) {
    it(`suspends on the same approval when ${cause}`, async () => {
      const { agent, create, run } = await register();
      const id = await create();
      const send = agent.tool("send", () => "sent", { approval: true, wait });
      const handler = () => agent.tool("outer", send, { effect: "idempotent" })();
      const running = run(handler);
      const approval = await pending(id);
      if (wait > 1) agent.stop();
      await running;
      await assertTask(id, { status: "AWAITING_APPROVAL" });
      assert.equal((await decide(id, "approve")).id, approval.id);
      await run(handler);
      await assertTask(id, { status: "DONE", result: "sent" });
    });
  }

  it("waits in place inside a step, and holds back a parallel wait", async () => {
    const { agent, create, run } = await register();
    const id = await create();
    const send = agent.tool("send", () => "sent", { approval: true, wait: 600 });
    const running = run(async (task) => {
      await task.step("outer", () => send({ to: "Ada" }), { effect: "idempotent" });
      await Promise.all([send({ to: "Bob" }), task.waitForEvent("test.resume", { key: id })]);
    });
    await decide(id, "approve");
    await pending(id);
    await agent.emitEvent("test.resume", { key: id });
    await decide(id, "approve");
    await running;
    await assertTask(id, { status: "DONE", attempt: 1 });
  });

  it("lets a running call finish before parallel sub-agents wait", async () => {
    const { agent, create, run } = await register();
    const [id, sent] = [await create(), []];
    const send = agent.tool("send", ({ to }) => sent.push(to), { approval: true });
    const outer = agent.tool("outer", (input) => send(input).catch(String), { effect: "idempotent" });
    const slow = agent.tool("slow", () => setTimeout(300, sent.push("slow")), { effect: "once" });
    const handler = () => Promise.all([slow(), outer({ to: "a" }), outer({ to: "b" })]);
    const running = run(handler, { maxTasks: 3 });
    await decide(id, "approve");
    await decide(id, "approve");
    // A second approval that arrives while the first call runs needs no third attempt.
    await eventually(async () => (await admin("GET", `/tasks/${id}`)).finished_at);
    agent.stop();
    await running;
    await assertTask(id, { status: "DONE" });
    assert.deepEqual(sent.sort(), ["a", "b", "slow"]);
  });

  it("suspends for a wait inside a tool although its error is caught", async () => {
    const { agent, create, run, warnings } = await register();
    const id = await create();
    const handler = (task) => {
      const wait = () =>
        task.waitForEvent("test.resume", { key: id }).then((it) => it.payload, String);
      return agent.tool("ask", wait, { effect: "idempotent" })().catch(String);
    };
    await run(handler);
    await agent.emitEvent("test.resume", { key: id, payload: { says: "yes" } });
    await run(handler);
    await assertTask(id, { status: "DONE", result: { says: "yes" }, retry_count: 0 });
    assert.deepEqual(warnings, []);
  });

  it("gives each call of a tool its own steps and approval requests", async () => {
    const { agent, create, run } = await register();
    const id = await create();
    const handler = async (task) => {
      const ask = agent.tool("ask", async ({ n }) => [
        await task.step("number", () => n, { effect: "pure" }),
        (await task.requestApproval("deploy")).decision,
      ], { effect: "idempotent" });
      return [await ask({ n: 1 }), await ask({ n: 2 }), await task.step("number", () => 3, { effect: "pure" })];
    };
    for (const decision of ["approve", "reject"]) {
      await run(handler);
      await decide(id, decision);
    }
    await run(handler);
    await assertTask(id, { status: "DONE", result: [[1, "approve"], [2, "reject"], 3] });
  });

  it("fails if a tool inside a step waits, although its error is caught", async () => {
    const { agent, create, run } = await register();
    const id = await create();
    await run((task) =>
      task.step(
        "outer",
        agent.tool("ask", () => task.waitForEvent("never").catch(String), { effect: "idempotent" }),
        { effect: "idempotent" },
      ),
    );
    assert.match((await assertTask(id, { status: "FAILED" })).last_error, /still running/);
  });

  it("logs why a task fails after two unused approvals", async () => {
    const { agent, create, run, warnings } = await register();
    const id = await create();
    const send = agent.tool("send", assert.fail, { approval: true });
    const handler = () => converse(agent, { send: () => send({ id: randomUUID() }) });
    for (let unused = 0; unused < 2; unused++) {
      const running = run(handler);
      await pending(id);
      agent.stop();
      await running;
      await decide(id, "approve");
    }
    await run(handler);
    const { last_error: error } = await assertTask(id, { status: "FAILED" });
    assert.deepEqual(warnings, [`task ${id} failed: ${error}`]);
  });
});

describe("steps", SUITE, () => {
  const pure = { effect: "pure" };
  const storedResults = async (id) =>
    Object.fromEntries((await admin("GET", `/tasks/${id}/steps`)).items.map((it) => [it.key, it.result]));

  /** Runs a handler that must fail its task permanently, and returns the error. */
  async function failure(handler) {
    const { create, run } = await register();
    const id = await create();
    await run(handler);
    return (await assertTask(id, { status: "FAILED", retry_count: 0 })).last_error;
  }

  it("does not run without an effect, and fails its task although the error is caught", async () => {
    let sent = 0;
    for (const options of [undefined, { numbered: true }, { effect: "wait" }]) {
      const error = await failure((task) => task.step("send", () => sent++, options).catch(String));
      assert.match(error, /step "send" must state its effect, as in { effect: "once" }/);
    }
    assert.equal(sent, 0);
  });

  it("saves new steps in shared requests, and replays them from one list", async () => {
    const routes = [];
    const send = (url, init) => (routes.push(url.split("/").at(-1)), fetch(url, init));
    const count = (route) => routes.filter((it) => it === route).length;
    const { seen } = await twice(async (_, task) => {
      await task.step("first", () => 0, { effect: "once" });
      return Promise.all(["a", "b", "c"].map((it) => task.step(it, () => ({ z: randomUUID(), a: 1 }), pure)));
    }, { fetch: send });
    assert.equal(JSON.stringify(seen[1]), JSON.stringify(seen[0]));
    assert.deepEqual(["begin", "complete", "steps", "recorded-steps"].map(count), [1, 1, 1, 1]);
  });

  it("shows a long step as running", async () => {
    const { create, run } = await register();
    const id = await create();
    const isRunning = async () => (await admin("GET", `/tasks/${id}/steps`)).items[0]?.status === "RUNNING";
    await run((task) => task.step("slow", () => eventually(isRunning), pure));
    await assertTask(id, { status: "DONE" });
    assert.deepEqual(await storedResults(id), { slow: true });
  });

  it("does not retry a task that passes a call instead of a function", async () => {
    const error = await failure((task) => task.step("send", Promise.resolve("sent"), { effect: "once" }));
    assert.match(error, /step "send" needs a function, as in \(\) => send\(\)/);
  });

  it("gives every attempt the types that it returned, and stores plain JSON as it is", async () => {
    const shared = { z: 9.5, a: [null, "7"] };
    const values = {
      counts: new Map([[7, 3]]),
      nothing: undefined,
      none: null,
      nested: { at: [new Date(0), undefined], seen: new Set([2n ** 64n, NaN]), png: randomBytes(9), gone: undefined },
      customer: new Customer(),
      plain: [shared, shared],
      lookalike: { value: 1, "devart:types": { "": "bigint" } },
    };
    let runs = 0;
    const { id, seen } = await twice(async (_, task) => {
      const results = {};
      for (const [name, value] of Object.entries(values)) {
        results[name] = await task.step(name, () => ++runs && value, { ...pure, classes: [Customer] });
      }
      return results;
    });
    assert.deepEqual([seen, runs], [[values, values], Object.keys(values).length]);
    assert.deepEqual((await storedResults(id)).plain, values.plain);
  });

  it("replays a step that an earlier release stored", async () => {
    const stored = { at: "1970-01-01T00:00:00.000Z", 7: null };
    const asBefore = (url, init) => {
      if (!/\/(complete|api\/steps)$/.test(url)) return fetch(url, init);
      const body = JSON.stringify(JSON.parse(init.body), (key, it) => (key === "result" ? stored : it));
      return fetch(url, { ...init, body });
    };
    const { seen } = await twice((_, task) => task.step("read", () => new Date(0), pure), { fetch: asBefore });
    assert.deepEqual(seen[1], stored);
  });

  it("refuses a result that would come back as something else", async () => {
    class Rows extends Array {}
    for (const [value, reason] of [
      [{ customer: new Customer() }, /an instance of Customer is not in the option classes/],
      [new Rows(), /an instance of Rows cannot be stored: copy its items/],
      [{ total: () => 1 }, /a function cannot be stored/],
      [new Date(NaN), /Invalid time value/],
    ]) {
      const error = await failure((task) => task.step("read", () => value, pure));
      assert.match(error, /step "read" cannot be saved/);
      assert.match(error, reason);
    }
  });

  it("fails a replay whose class is no longer listed, although the error is caught", async () => {
    const { id } = await twice((_, task) =>
      task.step("read", () => new Customer(), { ...pure, classes: task.attempt === 1 ? [Customer] : [] }).catch(String),
    );
    assert.match((await assertTask(id, { status: "FAILED" })).last_error, /step "read" cannot be replayed: class Customer/);
  });
});

describe("replayed values", SUITE, () => {
  it("keeps bytes, collections and listed classes, and the JSON form of plain data", async () => {
    const png = randomBytes(900_000);
    const exact = {
      png,
      raw: new Uint8Array([0, 255]),
      map: new Map([[1n, new Set([NaN])]]),
      who: new Customer(),
    };
    let runs = 0;
    const { seen } = await twice(async (agent) => [
      await agent.tool("exact", () => ++runs && exact, { effect: "idempotent", classes: [Customer] })(),
      await agent.tool("plain", () => new Customer(), { effect: "idempotent" })(),
    ]);
    const expected = [exact, { since: "1970-01-01T00:00:00.000Z", orders: [] }];
    assert.deepEqual([seen, runs], [[expected, expected], 1]);
  });

  it("takes arguments and results of 8 MiB", async () => {
    const text = "x".repeat(2 ** 23 - '{"text":""}'.length);
    const { seen } = await twice(async (agent) => {
      const echo = agent.tool("echo", (input) => input, { effect: "idempotent" });
      await assert.rejects(echo({ text: `${text}x` }), /at most 8 MiB/);
      return (await echo({ text })).text === text;
    });
    assert.deepEqual(seen, [true, true]);
  });

  it("repeats the changes to a context, also those of failed and nested calls", async () => {
    let runs = 0;
    const { seen } = await twice(async (agent, task) => {
      const context = {
        guest: true,
        queue: [{ n: 1 }, { n: 2 }],
        byId: new Map(),
        tags: new Set("a"),
      };
      const call = (name, work) =>
        agent.tool(name, () => work(runs++), { effect: "idempotent", classes: [Customer] })(
          {},
          { toolCallId: task.attempt, context },
        );
      await call("identify", async () => {
        context.byId.set(7, (context.customer = new Customer()));
        await call("inner", () => context.tags.add("b").delete("a"));
        delete context.guest;
      });
      await call("order", () =>
        assert.fail(`${context.customer.orders.push(context.queue.shift())}`),
      ).catch(String);
      return context;
    });
    assert.deepEqual([seen[1], runs], [seen[0], 3]);
    assert.deepEqual(seen[1].byId.get(7).orders, [{ n: 1 }]);
  });

  it("repeats the changes of parallel calls once, in order, and before a new call", async () => {
    const { seen } = await twice(async (agent, task) => {
      const state = { log: [] };
      const append = agent.tool("append", async ({ n }) => {
        await eventually(() => state.log.length >= n % 3);
        state.log.push(n);
      }, { effect: "idempotent" });
      await Promise.all(
        (task.attempt === 1 ? [2, 1, 0] : [3, 0, 2, 1]).map((n) => append({ n }, state)),
      );
      return state.log;
    });
    assert.deepEqual(seen, [
      [0, 1, 2],
      [0, 1, 2, 3],
    ]);
  });

  it("fails rather than overwrite the change of a later call", async () => {
    const { id } = await twice(async (agent, task) => {
      const state = { total: 0 };
      const add = agent.tool("add", ({ n }) => (state.total += n), { effect: "idempotent" });
      for (const n of task.attempt === 1 ? [1] : [2, 1]) await add({ n }, state).catch(String);
    }, { volatile: ["total"] });
    assert.match(
      (await assertTask(id, { status: "FAILED" })).last_error,
      /tool add .* context.total/,
    );
  });

  const unstorable = {
    "a stream": () => new globalThis.ReadableStream(),
    "a result over 8 MiB": () => "x".repeat(2 ** 23),
    "private fields": () => new Counter(),
    "an unlisted class in the context": (state) => Boolean((state.customer = new Customer())),
    "a private change to the context": (state) => state.counter.add() ?? "added",
  };
  for (const [what, work] of Object.entries(unstorable)) {
    it(`fails a replay of ${what}, although its error is caught`, async () => {
      const [results, continued] = [[], []];
      const { id, seen, warnings } = await twice(async (agent, task) => {
        const load = agent.tool("load", (_, state) => results[results.push(work(state)) - 1], {
          effect: "idempotent",
          classes: [Counter],
        });
        const value = await load({}, { counter: new Counter() }).catch(String);
        await task.step(`after ${task.attempt}`, () => continued.push(task.attempt), { effect: "idempotent" }).catch(String);
        return value;
      });
      assert.deepEqual([seen[0] === results[0], results.length, continued], [true, 1, [1]]);
      const { last_error: error } = await assertTask(id, { status: "FAILED" });
      for (const text of [error, warnings[0]]) assert.match(text, /tool load .* replay: false/);
    });
  }

  it("restores an error's fields, and throws for one that was not stored", async () => {
    const fail = () => {
      try {
        execSync("echo out; exit 3");
      } catch (error) {
        throw Object.assign(error, { counter: new Counter(), headers: new Headers() });
      }
    };
    const { seen } = await twice((agent) => agent.tool("fail", fail, { effect: "idempotent" })().catch((it) => it));
    assert.deepEqual([seen[1].status, seen[1].stdout], [3, Buffer.from("out\n")]);
    assert.throws(() => seen[1].counter, /its field counter could not be stored/);
    const { create, run } = await register();
    const id = await create();
    await run(() => Promise.reject(seen[1]));
    assert.match((await admin("GET", `/tasks/${id}`)).last_error, /Command failed/);
  });

  it("stores no credentials of an error", async () => {
    const secrets = { request: { headers: { Authorization: "k" } }, sent: new Map([["x-api-key", "k"]]), apiKey: "k" };
    const data = { stdout: 'a\0\ud800 {"token": 1}', field: "password", usage: { tokens: 3 } };
    const fail = () => Promise.reject(Object.assign(new Error("no"), secrets, data));
    const { seen } = await twice((agent) => agent.tool("fail", fail, { effect: "idempotent" })().catch((it) => it));
    assert.deepEqual({ ...seen[1] }, data);
    for (const name of Object.keys(secrets)) assert.throws(() => seen[1][name], /could not be stored/);
  });

  it("runs a tool with replay: false in every attempt", async () => {
    const { seen, warnings } = await twice(async (agent, task) => {
      return (await agent.tool("open", () => () => task.attempt, { effect: "idempotent", replay: false })())();
    });
    assert.deepEqual([seen, warnings], [[1, 2], []]);
  });

  it("does not take a call for an identical one inside a replayed step or tool", async () => {
    let runs = 0;
    const { seen } = await twice(async (agent, task) => {
      const next = agent.tool("next", () => ++runs, { effect: "idempotent" });
      return [await task.step("step", next, { effect: "idempotent" }), await agent.tool("outer", next, { effect: "idempotent" })(), await next()];
    });
    assert.deepEqual(seen, [
      [1, 2, 3],
      [1, 2, 3],
    ]);
  });

  it("finds a child again whether or not it says untrusted: false", async () => {
    const child = { title: "Part", required_capabilities: ["none"] };
    const work = async (_, task) => (await task.createChild(task.attempt === 1 ? child : { ...child, untrusted: false })).id;
    const { seen } = await twice(work);
    assert.equal(seen[1], seen[0]);
    await admin("POST", `/tasks/${seen[0]}/cancel`, {});
  });

  it("refuses invalid options", async () => {
    const { agent } = await register();
    const invalid = [
      { wait: -1 },
      { wait: "5" },
      { wait: 86_401 },
      { replay: 0 },
      { classes: Customer },
      { noEffectErrors: TypeError },
      { noEffectErrors: ["TypeError"] },
      { noEffectErrors: [Customer] },
    ];
    for (const options of [...invalid, { replay: false, approval: true }]) {
      const define = () => agent.tool("a", String, { effect: "pure", ...options });
      assert.throws(define, new RegExp(Object.keys(options)[0]));
    }
    const explained = /tool a must state its effect.*"pure".*"idempotent".*"once"/;
    for (const options of [undefined, { approval: false }, { replay: false }]) {
      assert.throws(() => agent.tool("a", String, options), explained);
    }
  });
});

/** Returns the fields that a task's pending question names. */
async function askedFields(id) {
  await assertTask(id, { status: "AWAITING_APPROVAL" });
  return (await pending(id)).detail.changed.map((it) => it.field);
}

describe("a tool that is called as a method", SUITE, () => {
  const idempotent = { effect: "idempotent" };

  /** A client whose pool cannot be stored. */
  class Database {
    pool = [];
    query() {
      this.pool.push(new Counter());
    }
  }

  class Shop {
    cart = [];
    ordered = [];
    db = new Database();
    priceCache = new Map();
    constructor(agent, item = (name) => name) {
      const add = ({ name }) => {
        this.db.query();
        this.client ??= new OpenAI({ apiKey: "unused" });
        this.priceCache.set(name, new Counter());
        this.accessToken = `hunter2 ${randomUUID()}`;
        this.cart.push(item(name));
      };
      this.add = agent.tool("add", add, idempotent);
      this.order = agent.tool("order", this.order, { approval: true });
    }
    order() {
      return this.cart.map(String);
    }
  }

  /** Fills the cart of each attempt's shop, and orders it after an approval. */
  async function shopping(shopOf, options) {
    const bodies = [];
    const send = (url, init) => (bodies.push(init.body), fetch(url, init));
    const { agent, create, run, warnings } = await register({ fetch: send, ...options });
    const id = await create();
    const handler = async (task) => {
      const shop = shopOf(agent, task);
      for (const name of ["tea", "cup"]) await shop.add({ name });
      return shop.order({});
    };
    await run(handler);
    await decide(id, "approve");
    await run(handler);
    assert.doesNotMatch(bodies.join(), /hunter2/);
    return { ...(await admin("GET", `/tasks/${id}`)), warnings };
  }

  let [kept, cleared] = [];
  const shops = {
    "is new in each attempt": (agent) => new Shop(agent),
    "outlives its attempt": (agent) => (kept ??= new Shop(agent)),
    "the handler empties": (agent) => Object.assign((cleared ??= new Shop(agent)), { cart: [] }),
  };
  for (const [what, shopOf] of Object.entries(shops)) {
    it(`orders the whole cart of an object that ${what}`, async () => {
      const { result, warnings } = await shopping(shopOf);
      assert.deepEqual([result, warnings], [["tea", "cup"], []]);
    });
  }

  it("fails rather than order without a change that could not be stored", async () => {
    const item = (name) => Object.assign(new Counter(), { toString: () => name });
    let [kept, cleared] = [];
    const [fresh, emptied, same] = await Promise.all([
      shopping((agent) => new Shop(agent, item)),
      shopping((agent) => Object.assign((cleared ??= new Shop(agent, item)), { cart: [] })),
      shopping((agent) => (kept ??= new Shop(agent, item))),
    ]);
    for (const { status, last_error } of [fresh, emptied]) {
      assert.match(`${status} ${last_error}`, /^FAILED tool add .* it changed this.cart, .* replay: false/);
    }
    assert.deepEqual(same.result, ["tea", "cup"]);
  });

  it("fails if a field starts from another value, unless it is volatile", async () => {
    const shopOf = (agent, task) => Object.assign(new Shop(agent), { cart: [`gift ${task.attempt}`].slice(task.attempt - 1) });
    assert.match((await shopping(shopOf)).last_error, /it changed this.cart.* replay: false.* volatile/);
    assert.equal((await shopping(shopOf, { volatile: ["cart"] })).status, "DONE");
  });

  it("stores nothing of another task that uses the object at the same time", async () => {
    const bodies = [];
    const { agent, create, run } = await register({ fetch: (url, init) => (bodies.push(init.body), fetch(url, init)) });
    let arrived = 0;
    const newLog = () => ({
      lines: [],
      write: agent.tool("write", async function () {
        arrived++;
        await eventually(() => arrived >= 2);
        this.lines.push("private");
      }, idempotent),
    });
    const [log, ids] = [newLog(), [await create(), await create()]];
    const handler = async (task) => {
      await (task.attempt > 1 && task.id === ids[1] ? newLog() : log).write({});
      await task.waitForEvent("test.resume", { key: task.id });
    };
    await run(handler, { maxTasks: 2, concurrency: 2 });
    for (const key of ids) await agent.emitEvent("test.resume", { key });
    await run(handler, { maxTasks: 2 });
    await assertTask(ids[0], { status: "DONE" });
    assert.match((await assertTask(ids[1], { status: "FAILED" })).last_error, /another task used the object/);
    assert.deepEqual([log.lines.length, bodies.filter((it) => it?.includes("private"))], [2, []]);
  });

  /** Runs `work` in two attempts, and returns the task. */
  async function outcome(work, options) {
    const { agent, create, run } = await register(options);
    const id = await create();
    const handler = async (task) => {
      const result = await work(agent, task);
      await task.waitForEvent("test.resume", { key: id });
      return result;
    };
    await run(handler);
    if ((await admin("GET", `/tasks/${id}`)).status !== "FAILED") {
      await agent.emitEvent("test.resume", { key: id });
      await run(handler);
    }
    return admin("GET", `/tasks/${id}`);
  }

  it("replays changes to an instance that only has the name of a client's method", async () => {
    class Basket {
      items = [];
      query(test) {
        return this.items.filter(test);
      }
    }
    const { result } = await outcome(async (agent) => {
      const add = agent.tool("add", function () { this.basket.items.push({ name: "tea" }); }, idempotent);
      const shop = { basket: new Basket(), add };
      await shop.add({});
      return shop.basket.items;
    });
    assert.deepEqual(result, [{ name: "tea" }]);
  });

  it("refuses a tool that changes this without its object, but not one that reads it", async () => {
    class Till {
      cart = ["gift"];
      priceCache = new Map();
      calls = 0;
      constructor(agent) {
        this.add = agent.tool("add", () => this.cart.push("tea"), { effect: "pure" });
        this.count = agent.tool("count", () => ++this.calls, idempotent);
        this.clear = agent.tool("clear", () => this.empty(), idempotent);
        this.read = agent.tool("read", () => this.priceCache.set(1, this.calls === 0) && this.cart.join(), idempotent);
      }
      empty() {
        this.cart = [];
      }
    }
    const passed = (name, options) => outcome((agent) => ({ execute: new Till(agent)[name] }).execute({}), options);
    const [read, listed, ...refused] = await Promise.all([
      passed("read"),
      passed("count", { volatile: ["calls"] }),
      ...["add", "count", "clear"].map((it) => passed(it)),
      outcome((agent) => new Till(agent).add.call(undefined, {})),
    ]);
    assert.deepEqual([read.result, listed.result], ["gift", 1]);
    for (const { status, last_error } of refused) {
      assert.match(`${status} ${last_error}`, /^FAILED .*without that object.* Call it as a method.* replay: false/);
    }
  });

  it("lets a pure tool count what a step counts too", async () => {
    const { result } = await outcome(async (agent, task) => {
      const look = agent.tool("look", function () { this.cart.push(++this.requests); }, { effect: "pure" });
      const api = { requests: 0, cart: [], look };
      await task.step("load", () => ++api.requests, { effect: "pure" });
      await api.look({});
      return [api.requests, api.cart];
    });
    assert.deepEqual(result, [2, [2]]);
  });

  for (const concurrency of [1, 2]) {
    it(`lets tasks share a counter and a volatile log and memo, ${concurrency} at a time`, async () => {
      const { agent, create, run } = await register({ volatile: ["log", "prices"] });
      const arrived = { look: 0, count: 0 };
      const meet = (name) => (arrived[name]++, eventually(() => arrived[name] >= concurrency));
      const newService = () => ({
        ...{ log: [], prices: new Map(), calls: 0 },
        look: agent.tool("look", async function () {
          await meet("look");
          this.prices.set(`item ${this.log.push("looked")}`, { usd: 3 });
        }, { effect: "pure" }),
        count: agent.tool("count", async function () {
          await meet("count");
          this.calls++;
        }, idempotent),
      });
      const [shared, ids] = [newService(), [await create(), await create()]];
      const handler = async (task) => {
        const service = task.attempt > 1 ? newService() : shared;
        await service.look({});
        await task.waitForEvent("test.count", { key: task.id });
        await shared.count.call(task.attempt > 2 ? service : shared, {});
        await task.waitForEvent("test.resume", { key: task.id });
      };
      for (const event of ["test.count", "test.resume"]) {
        await run(handler, { maxTasks: 2, concurrency });
        for (const key of ids) await agent.emitEvent(event, { key });
      }
      await run(handler, { maxTasks: 2 });
      for (const id of ids) await assertTask(id, { status: "DONE" });
      assert.deepEqual([shared.log.length, shared.calls], [2, 2]);
    });
  }

  for (const [concurrency, isKept] of [[1, true], [2, true], [2, false]]) {
    it(`gives ${concurrency} tasks at a time their own data from an object that is ${isKept ? "kept" : "lost"}, or fails`, async () => {
      const { agent, create, run } = await register();
      let arrived = 0;
      const newShop = () => ({
        ...{ carts: new Map(), total: 0 },
        add: agent.tool("add", async function ({ count }) {
          arrived++;
          await eventually(() => arrived >= concurrency);
          this.carts.set(`items of ${count}`, ["tea"]);
          this.total = 10 * count;
        }, { effect: "pure" }),
      });
      const [shared, ids] = [newShop(), [await create(), await create()]];
      const handler = async (task) => {
        const [shop, count] = [task.attempt > 1 && !isKept ? newShop() : shared, ids.indexOf(task.id) + 1];
        await shop.add({ count });
        await task.waitForEvent("test.resume", { key: task.id });
        return [shop.carts.get(`items of ${count}`), concurrency > 1 || shop.total === 10 * count];
      };
      await run(handler, { maxTasks: 2, concurrency });
      for (const key of ids) await agent.emitEvent("test.resume", { key });
      await run(handler, { maxTasks: 2 });
      for (const id of ids) {
        const { result, last_error } = await assertTask(id, { status: isKept ? "DONE" : "FAILED" });
        if (isKept) assert.deepEqual(result, [["tea"], true]);
        else assert.match(last_error, /another task used the object.* volatile/);
      }
    });
  }

  it("orders the cart of the guide through the AI SDK", async () => {
    const guide = readFileSync(new URL("../../../docs/guides/typescript.md", import.meta.url), "utf8");
    const [, code] = guide.match(/```js\n(class Shop .*?)```/s);
    const { agent, create, run, warnings } = await register();
    const model = createOpenAI(await agent.gateway()).chat("mock");
    const [id, orders] = [await create({ title: 'call add {"item": "tea"}\ncall order {}' }), []];
    const given = {
      agent: { tool: agent.tool.bind(agent), run },
      placeOrder: (cart) => orders.push([...cart]),
      ...{ model, generateText, stepCountIs, z },
    };
    const attempt = () => compileFunction(`return (async () => {${code}})()`, Object.keys(given))(...Object.values(given));
    await attempt();
    await decide(id, "approve");
    await attempt();
    await assertTask(id, { status: "DONE" });
    assert.deepEqual([orders, warnings], [[["tea"]], []]);
  });
});

describe("a context that differs", SUITE, () => {
  /** Calls a `once` tool in two attempts, with the second argument that `argumentOf` returns. */
  async function payTwice(argumentOf, options) {
    const paid = [];
    const work = async (agent, task) => {
      const pay = agent.tool("pay", () => paid.push(task.attempt), { effect: "once" });
      return pay({}, await argumentOf(task, agent));
    };
    return { paid, ...(await twice(work, options)) };
  }

  it("raises no question for the time, clients and a framework's own state", async () => {
    const { id, paid } = await payTwice(async (task, agent) => ({
      context: {
        times: [new Date(), Date.now(), Date.now() / 1000, `It is ${new Date().toISOString()}.`],
        openai: new OpenAI(await task.gateway()),
        server: createServer().setMaxListeners(task.attempt),
        library: { task, agent, log: () => undefined },
        [`only${task.attempt}`]: true,
      },
      configurable: { thread_id: task.id, checkpoint_ns: randomUUID(), __pregel_id: randomUUID() },
      state: { messages: [{ id: randomUUID() }] },
    }));
    await assertTask(id, { status: "DONE" });
    assert.deepEqual(paid, [1]);
  });

  /** The second argument of a tool in Mastra 1.85, with memory and tracing. */
  function mastra(entries) {
    const [runId, toolCallId, threadId] = [randomUUID(), randomUUID(), randomUUID()];
    const own = { MastraMemory: { thread: { id: threadId } }, mastra__authToken: randomUUID() };
    return {
      mastra: undefined,
      runId,
      requestContext: new RequestContext({ ...own, ...entries }),
      writer: { name: "pay", callId: toolCallId, runId },
      tracingContext: { currentSpan: { id: randomUUID() } },
      agent: { agentId: "billing", toolCallId, threadId, resourceId: entries.user },
    };
  }

  it("replays a change to Mastra's requestContext, whatever Mastra's own ids", async () => {
    const { id, seen } = await twice(async (agent) => {
      const argument = mastra({ user: "ada" });
      const identify = (_, it) => void it.requestContext.registry.set("customer", randomUUID());
      await agent.tool("identify", identify, { effect: "idempotent" })({}, argument);
      return argument.requestContext.registry.get("customer");
    });
    await assertTask(id, { status: "DONE" });
    assert.deepEqual([typeof seen[0], seen[1]], ["string", seen[0]]);
  });

  it("asks about the application's own runId, in Mastra and elsewhere", async () => {
    const inMastra = await payTwice(({ attempt }) => mastra({ runId: attempt, user: attempt }));
    const fields = ["agent.resourceId", "requestContext.runId", "requestContext.user"];
    assert.deepEqual((await askedFields(inMastra.id)).sort(), fields);
    const elsewhere = await payTwice(({ attempt }) => ({ runId: attempt }));
    assert.deepEqual(await askedFields(elsewhere.id), ["runId"]);
  });

  it("raises no question for LangChain's callbacks outside a graph", async () => {
    class CallbackManager {
      inheritableHandlers = [];
      _parentRunId = randomUUID();
    }
    const { id } = await payTwice(() => ({ recursionLimit: 25, callbacks: new CallbackManager() }));
    await assertTask(id, { status: "DONE" });
  });

  const fresh = () => ({ request_id: randomUUID(), customer: { id: 7 } });

  it("asks once about a fresh request id, and then replays", async () => {
    const { id, paid, again, warnings } = await payTwice(fresh);
    assert.deepEqual(await askedFields(id), ["request_id"]);
    await decide(id, "reject");
    await again();
    await assertTask(id, { status: "DONE", retry_count: 0 });
    assert.deepEqual([paid, warnings], [[1], []]);
  });

  it("does not ask about the gateway's key", async () => {
    const { id } = await twice(async (agent, task) => agent.tool("read", String, { effect: "idempotent" })({}, await task.gateway()));
    await assertTask(id, { status: "DONE" });
  });

  it("says to create a context that outlives its attempt in the handler", async () => {
    const context = { calls: 0 };
    const count = async (agent) => {
      for (const n of [1, 2]) await agent.tool("count", (_, it) => ++it.calls, { effect: "idempotent" })({ n }, context);
    };
    const { id } = await twice(count, { volatile: ["calls"] });
    assert.match((await admin("GET", `/tasks/${id}`)).last_error, /Create the context inside the handler/);
  });

  it("does not ask about a volatile field", async () => {
    const { id, paid } = await payTwice(fresh, { volatile: ["request_id"] });
    await assertTask(id, { status: "DONE" });
    assert.deepEqual(paid, [1]);
    await assert.rejects(register({ volatile: "request_id" }), /volatile must be an array/);
  });

  it("names nested fields, and those of LangChain's config and LangGraph's state", async () => {
    const { id } = await payTwice(({ attempt }) => ({
      context: {
        customer: Object.assign(new Customer(), { id: attempt }),
        due: new Date(attempt),
        owed: { "ada@example.com": attempt },
      },
      configurable: { user: attempt },
      state: { invoice: attempt },
    }));
    const fields = ["config.user", "customer.id", "due", "owed", "state.invoice"];
    assert.deepEqual((await askedFields(id)).sort(), fields);
  });

  it("sends no context for a tool with replay: false", async () => {
    const work = (agent) => agent.tool("read", String, { effect: "idempotent", replay: false })({}, fresh());
    const { id } = await twice(work);
    await assertTask(id, { status: "DONE" });
  });

  it("pays each invoice once when the list shrinks after a crash", async () => {
    const { agent, create, run } = await register();
    const [id, paid] = [await create(), []];
    const pay = agent.tool("pay", (_, { invoice }) => paid.push(invoice), { effect: "once" });
    const handler = async (task) => {
      for (const invoice of ["A", "B", "C"].filter((it) => !paid.includes(it))) {
        await pay({}, { invoice });
        if (task.attempt === 1) throw new Error("a crash");
      }
    };
    await run(handler, { maxTasks: 2 });
    assert.deepEqual([await askedFields(id), paid], [["invoice"], ["A"]]);
    // The first answer is "other work", and the second lets the tool run again.
    for (let answers = 0; answers < 2; answers++) {
      await decide(id, "approve");
      await run(handler);
    }
    await assertTask(id, { status: "DONE" });
    assert.deepEqual(paid, ["A", "B", "C"]);
  });

  for (const answer of ["reject", "approve", "stop"]) {
    it(`waits in place inside a step, until the event ${answer}`, async () => {
      const { agent, create, run, warnings } = await register();
      const [id, read] = [await create(), []];
      const load = agent.tool("load", (_, { customer }) => read.push(customer) && customer, { effect: "idempotent" });
      const handler = (task) =>
        task.step("outer", async () => {
          const result = await load({}, { customer: Math.min(task.attempt, 2) });
          return task.attempt === 1 ? assert.fail("a crash") : result;
        }, { effect: "idempotent" });
      await run(handler);
      warnings.length = 0;
      const running = run(handler);
      await pending(id);
      await assertTask(id, { status: "IN_PROGRESS" });
      if (answer === "stop") agent.stop();
      else await decide(id, answer);
      await running;
      if (answer !== "reject") {
        await assertTask(id, { status: "TODO", retry_count: 1 });
        await Promise.all([run(handler), answer === "stop" && decide(id, "reject")]);
      }
      await assertTask(id, { status: "DONE", result: answer === "approve" ? 2 : 1 });
      assert.deepEqual([read, warnings], [answer === "approve" ? [1, 2] : [1], []]);
    });
  }
});

describe("the starting values of replayed changes", SUITE, () => {
  /** Changes one context in the first attempt, and replays that on another. */
  function replayOn(change, contextOf, options) {
    return twice(async (agent, task) => {
      const context = contextOf(task.attempt === 1);
      await agent.tool("change", () => void change(context), { effect: "idempotent" })({}, context).catch(String);
      return context;
    }, options);
  }

  const debit = (it) => (it.balance -= 10);
  const lower = (isFirst) => ({ balance: isFirst ? 100 : 20 });
  const order = (id) => ({ id, status: "open" });
  const orders = (...ids) => (isFirst) => ({ orders: (isFirst ? [1, 2] : ids).map(order) });
  const mark = (it) => (it.orders[0].status = "paid");
  const wrong = {
    "another balance": [debit, lower, "balance"],
    "another order of a list": [mark, orders(2, 1), "orders.0"],
    "another item in its place": [mark, orders(3, 2), "orders.0"],
    "another item to select": [(it) => (it.current = it.orders[0]), orders(2, 1), "orders.0"],
    "a longer list": [(it) => it.orders.push(order(9)), orders(1, 2, 3), "orders.2"],
  };
  for (const [what, [change, contextOf, field]] of Object.entries(wrong)) {
    it(`fails on ${what}`, async () => {
      const { id } = await replayOn(change, contextOf, { volatile: ["balance", "orders"] });
      const { last_error: error } = await assertTask(id, { status: "FAILED" });
      assert.match(error, new RegExp(`tool change .* context.${field},`));
    });
  }

  it("asks first, and fails after the answer that it is the same work", async () => {
    const { id, again } = await replayOn(debit, lower);
    assert.deepEqual(await askedFields(id), ["balance"]);
    await decide(id, "reject");
    await again();
    assert.match((await assertTask(id, { status: "FAILED" })).last_error, /context.balance/);
  });

  it("accepts a context that was saved and loaded again, and the time", async () => {
    let saved = JSON.stringify({ balance: 100, orders: [1, 2, 3].map(order), log: [] });
    const change = (it) => {
      debit(it);
      it.log.push(it.orders.shift());
      it.seen = new Date();
      saved = JSON.stringify(it);
    };
    const { id, seen } = await replayOn(change, () => ({ ...JSON.parse(saved), seen: new Date() }));
    await assertTask(id, { status: "DONE" });
    assert.deepEqual({ ...seen[1], seen: 0 }, { ...seen[0], seen: 0 });
    assert.equal(seen[1].balance, 90);
  });

  it("replays a record that has no starting values", async () => {
    const older = (url, init) =>
      fetch(url, { ...init, body: init.body?.replace('\\"start\\":', '\\"unknown\\":') });
    const { seen } = await replayOn(debit, lower, { fetch: older, volatile: ["balance"] });
    assert.deepEqual(seen[1], { balance: 90 });
  });
});

describe("a once tool that fails and is called again", SUITE, () => {
  class ToolInputParsingException extends Error {}
  class BookingError extends Error {}
  class SoldOut extends RangeError {}

  async function refusedConnection() {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address();
    await once(server.close(), "close");
    return fetch(`http://127.0.0.1:${port}`).catch((error) => error);
  }

  const errors = {
    NoEffect: [() => new NoEffect("no such address"), true],
    "LangChain's invalid input": [() => new ToolInputParsingException("no"), false],
    "a refused connection": [refusedConnection, false],
    "a class that the tool lists": [() => new BookingError("payment does not add up"), true],
    "a subclass of one that the agent lists": [() => new SoldOut(), true],
    "an error that wraps a listed one": [() => new Error("sent", { cause: new SoldOut() }), false],
    "a timeout": [() => new DOMException("timeout", "TimeoutError"), false],
    "an error that wraps a failed fetch": [
      async () => new Error("sent, but not logged", { cause: await refusedConnection() }),
      false,
    ],
  };
  for (const [what, [errorOf, hadNoEffect]] of Object.entries(errors)) {
    it(`${hadNoEffect ? "runs" : "asks"} after ${what}`, async () => {
      const { agent, create, run } = await register({ noEffectErrors: [RangeError] });
      const [id, error] = [await create(), await errorOf()];
      let runs = 0;
      const work = () => ++runs > 1 || Promise.reject(error);
      const send = agent.tool("send", work, { effect: "once", noEffectErrors: [BookingError] });
      await run(() => send().catch(() => send()));
      await assertTask(id, { status: hadNoEffect ? "DONE" : "AWAITING_APPROVAL" });
      assert.equal(runs, hadNoEffect ? 2 : 1);
    });
  }

  it("refuses an agent's list with anything but classes of error", () =>
    assert.rejects(register({ noEffectErrors: [new SoldOut()] }), /noEffectErrors must be/));

  it("replays NoEffect as that class", async () => {
    const refuse = () => Promise.reject(new NoEffect("closed"));
    const { seen } = await twice((agent) =>
      agent.tool("send", refuse, { effect: "once" })().catch((it) => it instanceof NoEffect),
    );
    assert.deepEqual(seen, [true, true]);
  });
});

describe("children without a key", SUITE, () => {
  const child = (title) => ({
    title,
    description: `It is ${new Date().toISOString()}.`,
    payload: { at: Date.now() },
    required_capabilities: ["nobody"],
  });

  it("finds each by its content and number, whatever the time and the order", async () => {
    const { seen } = await twice(async (_, task) => {
      const ids = { A: [], B: [] };
      for (const title of task.attempt === 1 ? "AAB" : "BAA") {
        ids[title].push((await task.createChild(child(title))).id);
      }
      return [...ids.A, ...ids.B];
    });
    assert.deepEqual([seen[1], new Set(seen[0]).size], [seen[0], 3]);
  });

  for (const [what, time, status] of [
    ["day", "", "AWAITING_APPROVAL"],
    ["time", " 10:00", "FAILED"],
  ]) {
    it(`does not return the child of another ${what}`, async () => {
      const { id, seen } = await twice(async (_, task) => {
        const day = `2020-01-0${task.attempt}`;
        return (await task.createChild(child(`Report for ${day}${time}`))).id;
      });
      assert.equal(seen.length, 1);
      await assertTask(id, { status });
    });
  }

  it("tells the children of steps and tool calls apart", async () => {
    const { seen } = await twice(async (agent, task) => {
      const create = async () => (await task.createChild(child("A"))).id;
      const tool = agent.tool("create", create, { effect: "idempotent", replay: false });
      const ids = [await task.step("one", create, { effect: "idempotent" }), await tool(), await tool()];
      return task.attempt === 1 ? ids : [...ids, await task.step("two", create, { effect: "idempotent" }), await create()];
    });
    assert.deepEqual([seen[1].slice(0, 3), new Set(seen[1]).size], [seen[0], 5]);
  });
});

describe("the questions of the gateway and of a completion", SUITE, () => {
  /** The mock model calls `pay` with the invoice, whatever the instructions. */
  async function askToPay(agent, instructions) {
    const { choices } = await new OpenAI(await agent.gateway()).chat.completions.create({
      model: "mock",
      messages: [
        { role: "system", content: instructions },
        { role: "user", content: 'call pay {"invoice": "INV-1"}' },
      ],
      tools: [{ type: "function", function: { name: "pay", parameters: {} } }],
    });
    return JSON.parse(choices[0].message.tool_calls[0].function.arguments);
  }

  it("ends quietly when the handlers of a batch return without their approved calls", async () => {
    let batches = 0;
    const counting = (url, init) => {
      batches += url.toString().endsWith("/tasks/complete");
      return fetch(url, init);
    };
    const { agent, create, run, warnings } = await register({ fetch: counting });
    const pay = agent.tool("pay", assert.fail, { approval: true });
    for (const count of [1, 2]) {
      const ids = await Promise.all(Array.from({ length: count }, () => create()));
      const together = { maxTasks: count, concurrency: count };
      await run(async () => pay(await askToPay(agent, "Be brief.")), together);
      for (const id of ids) await decide(id, "approve");
      await run(() => askToPay(agent, "Be kind."), together);
      for (const id of ids) await decide(id, "same_work");
      let asked = 0;
      const all = eventually(() => asked === count);
      await run(() => askToPay(agent, "Be kind.").then(() => ++asked && all), together);
      for (const id of ids) {
        await assertTask(id, { status: "AWAITING_APPROVAL", retry_count: 0 });
        assert.equal((await pending(id)).detail.changed[0].kind, "unmade");
      }
    }
    assert.deepEqual([batches, warnings], [1, []]);
  });

  for (const hides of [false, true]) {
    it(`waits when the gateway refuses an attempt${hides ? ", caught" : ""}`, async () => {
      const { agent, create, run, warnings } = await register();
      const id = await create();
      const pay = agent.tool("pay", assert.fail, { approval: true });
      const first = (task) => askToPay(agent, task.attempt === 1 ? "Be brief." : "Be kind.");
      let refusal;
      const handler = async (task) => {
        const input = await first(task);
        if (task.attempt === 1) return pay(input);
        // The recorded response went to the changed request, and now its own request comes.
        return askToPay(agent, "Be brief.").catch((error) => {
          refusal = error.headers.get("x-devart-error");
          if (!hides) throw error;
        });
      };
      await run(handler);
      await decide(id, "approve");
      await run(handler);
      await decide(id, "same_work");
      await run(handler);
      await assertTask(id, { status: "AWAITING_APPROVAL", retry_count: 0 });
      assert.deepEqual([refusal, warnings], ["attempt_differs", []]);
    });
  }
});

describe("code that varies between attempts", SUITE, () => {
  const day = (offset) => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 10);

  it("asks only about a payment of the same invoice", async () => {
    const paid = [];
    const { id, seen, again } = await twice(async (agent, task) => {
      const pay = agent.tool("pay", (it) => paid.push(it.invoice), { effect: "once", identifiedBy: ["invoice"] });
      if (task.attempt > 1) await pay({ invoice: 2 });
      return pay({ invoice: 1, reference: randomUUID() });
    });
    await decide(id, "use_earlier");
    await again();
    await assertTask(id, { status: "DONE" });
    assert.deepEqual({ seen, paid }, { seen: [1, 1], paid: [1, 2] });
  });

  it("lets the replay pass that a call has overtaken", async () => {
    let isAhead = false;
    const watch = async (url, init) => {
      const response = await fetch(url, init);
      if (String(url).endsWith("/tool-calls")) isAhead ||= (await response.clone().json()).verdict === "pending";
      return response;
    };
    const work = async (agent, task) => {
      const pay = agent.tool("pay", (to) => to, { effect: "once" });
      if (task.attempt === 1) return pay("ada");
      const replay = eventually(() => isAhead).then(() => pay("ada"));
      return Promise.all([task.step("ahead", () => pay("bob"), { effect: "idempotent" }), replay]);
    };
    const { id, seen } = await twice(work, { fetch: watch });
    await assertTask(id, { status: "DONE" });
    assert.deepEqual(seen, ["ada", ["bob", "ada"]]);
  });

  for (const decision of ["approve", "reject"]) {
    it(`asks whether today's child is yesterday's, and follows the decision ${decision}`, async () => {
      const titles = [day(-1), day(0)];
      const { id, seen, again } = await twice((agent, task) =>
        task.createChild({ title: titles[Number(task.attempt > 1)], required_capabilities: ["reports"] }),
      );
      assert.match((await decide(id, decision)).summary, /same child/);
      await again();
      await assertTask(id, { status: "DONE" });
      assert.equal(seen[1].title, titles[Number(decision === "approve")]);
      for (const child of new Set(seen.map((it) => it.id))) await admin("POST", `/tasks/${child}/cancel`, {});
    });
  }

  it("asks once about a child whose past date changes in every attempt", async () => {
    const { id, seen, again } = await twice((agent, task) =>
      task.createChild({ title: day(task.attempt - 9), required_capabilities: ["reports"] }),
    );
    assert.match((await decide(id, "reject")).summary, /same child/);
    await again();
    await assertTask(id, { status: "DONE" });
    assert.equal(seen[1].id, seen[0].id);
    await admin("POST", `/tasks/${seen[0].id}/cancel`, {});
  });
});

describe("the current time", () => {
  // The extension and the Python SDK are tested with the same cases.
  const file = new URL("../../../pg_devart/core/src/replay/present.json", import.meta.url);
  const { earlier, later, cases } = JSON.parse(readFileSync(file, "utf8"));

  it("is the only difference that is ignored", (t) => {
    const zone = process.env.TZ;
    t.after(() => (zone === undefined ? delete process.env.TZ : (process.env.TZ = zone)));
    process.env.TZ = "UTC";
    function masked(text, seconds) {
      const clock = t.mock.method(Date, "now", () => seconds * 1000);
      const present = new Present(Date.now(), { keepsDates: true });
      clock.mock.restore();
      return present.masked(`It is ${text}.`);
    }
    assert.deepEqual(
      cases.filter((it) => masked(it.before, earlier) === masked(it.after, later)),
      cases.filter((it) => it.is_now && !it.in_requests_only),
    );
  });
});

describe("a conversation whose system prompt has the time", SUITE, () => {
  /** Returns a handler that talks for three turns. The mock model always gives the same reply. */
  function chat(agent, hear) {
    return async (task) => {
      const [openai, messages] = [new OpenAI(await agent.gateway()), []];
      for (let answer = "Hello", turn = 0; turn < 3; turn++) {
        messages.push({ role: "user", content: answer });
        const system = { role: "system", content: `The time is ${Date.now()}.` };
        const request = { model: "mock", messages: [system, ...messages] };
        const { content } = (await openai.chat.completions.create(request)).choices[0].message;
        messages.push({ role: "assistant", content });
        answer = await hear(task, content, turn);
      }
    };
  }

  async function assertPaidOnce(id) {
    await assertTask(id, { status: "DONE" });
    const { items } = await admin("GET", `/model-calls?task_id=${id}`);
    assert.equal(items.filter((it) => Number(it.cost_usd) > 0).length, 3);
  }

  for (const key of [undefined, "reply"]) {
    it(`replays each of two equal answers in its place${key ? ", with a key" : ""}`, async () => {
      const { agent, create, run } = await register();
      const [id, handler] = [await create(), chat(agent, (task, text) => task.ask(text, { key }))];
      for (const answer of ["yes", "yes", "no"]) {
        await run(handler);
        await assertTask(id, { status: "WAITING" });
        const { question } = await admin("GET", `/tasks/${id}/output`);
        await admin("POST", `/tasks/${id}/questions/${question.id}/answer`, { answer });
      }
      await run(handler);
      await assertPaidOnce(id);
    });
  }

  it("replays the model calls before a step that returned the answer", async () => {
    const { agent, create, run } = await register();
    const id = await create();
    const handler = chat(agent, async (task, _, turn) => {
      const answer = await task.step("hear", () => `Answer ${turn}`, { effect: "pure", numbered: true });
      if (turn === 1 && task.attempt === 1) throw new TaskStopped();
      return answer;
    });
    await run(handler, { maxTasks: 2 });
    await assertPaidOnce(id);
  });
});

describe("an interrupted once call that a user confirms", SUITE, () => {
  const callers = {
    "a model": [(agent, book) => converse(agent, { book }), /A user confirmed that this call/],
    code: [async (_, book) => String(await book()), /^null$/],
  };
  for (const [caller, [work, result]] of Object.entries(callers)) {
    it(`returns ${caller === "code" ? "null" : "a sentence"} to ${caller}`, async () => {
      const { agent, create, run } = await register();
      const id = await create();
      const book = agent.tool("book", () => Promise.reject(new TaskStopped()), { effect: "once" });
      await run(() => work(agent, book), { maxTasks: 2 });
      const step = encodeURIComponent((await pending(id)).detail.step);
      await admin("POST", `/tasks/${id}/steps/${step}/confirm`, {});
      await run(() => work(agent, book));
      assert.match((await assertTask(id, { status: "DONE" })).result, result);
    });
  }
});
