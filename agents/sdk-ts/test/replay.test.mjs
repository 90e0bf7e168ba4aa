import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { describe, it } from "node:test";
import { setTimeout } from "node:timers/promises";
import OpenAI from "openai";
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
  return { id, seen, warnings };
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
        converse(agent, { refund }, stream).catch(String),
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
      const handler = () => agent.tool("outer", send)();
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
      await task.step("outer", () => send({ to: "Ada" }));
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
    const outer = agent.tool("outer", (input) => send(input).catch(String));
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
      return agent.tool("ask", wait)().catch(String);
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
        await task.step("number", () => n),
        (await task.requestApproval("deploy")).decision,
      ]);
      return [await ask({ n: 1 }), await ask({ n: 2 }), await task.step("number", () => 3)];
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
        agent.tool("ask", () => task.waitForEvent("never").catch(String)),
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
      await agent.tool("exact", () => ++runs && exact, { classes: [Customer] })(),
      await agent.tool("plain", () => new Customer())(),
    ]);
    const expected = [exact, { since: "1970-01-01T00:00:00.000Z", orders: [] }];
    assert.deepEqual([seen, runs], [[expected, expected], 1]);
  });

  it("takes arguments and results of 8 MiB", async () => {
    const text = "x".repeat(2 ** 23 - '{"text":""}'.length);
    const { seen } = await twice(async (agent) => {
      const echo = agent.tool("echo", (input) => input);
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
        agent.tool(name, () => work(runs++), { classes: [Customer] })(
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
      });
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
      const add = agent.tool("add", ({ n }) => (state.total += n));
      for (const n of task.attempt === 1 ? [1] : [2, 1]) await add({ n }, state).catch(String);
    });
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
          classes: [Counter],
        });
        const value = await load({}, { counter: new Counter() }).catch(String);
        await task.step(`after ${task.attempt}`, () => continued.push(task.attempt)).catch(String);
        return value;
      });
      assert.deepEqual([seen[0] === results[0], results.length, continued], [true, 1, [1]]);
      const { last_error: error } = await assertTask(id, { status: "FAILED" });
      for (const text of [error, warnings[0]]) assert.match(text, /tool load .* replay: false/);
    });
  }

  it("runs a tool with replay: false in every attempt", async () => {
    const { seen, warnings } = await twice(async (agent, task) => {
      return (await agent.tool("open", () => () => task.attempt, { replay: false })())();
    });
    assert.deepEqual([seen, warnings], [[1, 2], []]);
  });

  it("does not take a call for an identical one inside a replayed step or tool", async () => {
    let runs = 0;
    const { seen } = await twice(async (agent, task) => {
      const next = agent.tool("next", () => ++runs);
      return [await task.step("step", next), await agent.tool("outer", next)(), await next()];
    });
    assert.deepEqual(seen, [
      [1, 2, 3],
      [1, 2, 3],
    ]);
  });

  it("works with an API that has only the fields of 0.5.0", async () => {
    const older = (url, init) => {
      const body = init.body?.replace(/"(wait|replay|within|replayed_steps|extra)":/g, '"new_$1":');
      return fetch(url, { ...init, body });
    };
    const work = async (agent) => {
      const state = {};
      return [await agent.tool("draw", () => (state.bytes = randomBytes(8)))({}, state), state];
    };
    const { seen } = await twice(work, { fetch: older });
    assert.deepEqual(seen[1], seen[0]);

    const { agent, create, run } = await register({ fetch: older });
    const id = await create();
    await run(() => agent.tool("read", assert.fail, { replay: false })().catch(String));
    assert.match(
      (await assertTask(id, { status: "FAILED" })).last_error,
      /replay .* needs devart 0.6.0/,
    );
  });

  it("refuses invalid options", async () => {
    const { agent } = await register();
    const invalid = [
      { wait: -1 },
      { wait: "5" },
      { wait: 86_401 },
      { replay: 0 },
      { classes: Customer },
    ];
    for (const options of [...invalid, { replay: false, approval: true }]) {
      assert.throws(() => agent.tool("a", String, options), new RegExp(Object.keys(options)[0]));
    }
  });
});
