import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, it } from "node:test";
import { setTimeout } from "node:timers/promises";
import { ToolRejected } from "devart";
import OpenAI from "openai";
import { admin, assertTask, decide, register } from "./support.mjs";

/** Runs a test under a policy on a tool of its own, which allows up to $50. */
async function underPolicy(otherwise, test) {
  const tool = `tool-${randomUUID()}`;
  await admin("PUT", `/policies/${tool}`, { tools: [tool], require: "args.dollars <= 50", else: otherwise });
  try {
    const registered = await register();
    await test(registered, registered.agent.tool(tool, ({ dollars }) => dollars, { effect: "once" }));
  } finally {
    await admin("DELETE", `/policies/${tool}`);
  }
}

describe("tools", { concurrency: true, timeout: 120_000 }, () => {
  it("names a step within its enclosing step or tool call", async () => {
    const { agent, create, run } = await register();
    const [id, paid] = [await create(), []];
    const handler = async (task) => {
      const pay = ({ item }) => task.step("pay", () => paid.push(item), { effect: "once" });
      for (const item of ["a", "b"]) {
        await task.step(`item ${item}`, () => pay({ item }), { effect: "idempotent" });
        await agent.tool("pay", pay, { effect: "idempotent" })({ item: item.toUpperCase() });
        if (item === "a") await task.requestApproval("Go on");
      }
    };
    await run(handler);
    await decide(id, "approve");
    await run(handler);
    await assertTask(id, { status: "DONE" });
    assert.deepEqual(paid, ["a", "A", "b", "B"]);
  });

  it("fails at a repeated name, and continues after a user has seen what ran", async () => {
    const { create, run } = await register();
    const [id, paid] = [await create(), []];
    const payUnpaid = (name) => async (task) => {
      for (const item of ["a", "b", "c"].filter((it) => !paid.includes(it))) {
        await task.step(name(item), () => paid.push(item), { effect: "once" });
      }
    };
    await run(payUnpaid(() => "pay"));
    assert.match((await assertTask(id, { status: "FAILED" })).last_error, /numbered: true/);
    await admin("POST", `/tasks/${id}/retry`, {});
    const corrected = payUnpaid((item) => `pay ${item}`);
    await run(corrected);
    assert.match((await decide(id, "same_work")).action, /repeated the step "pay"/);
    await run(corrected);
    assert.deepEqual(paid, ["a", "b", "c"]);
  });

  it("replays results and errors, and runs an approved call once", async () => {
    const { agent, create, run, warnings } = await register({ volatile: ["id"] });
    const [seen, sent] = [[], []];
    const draw = agent.tool("draw", () => ({ z: Math.random(), a: randomUUID() }), { effect: "idempotent" });
    const broken = agent.tool("broken", () => Promise.reject(new RangeError(randomUUID())), { effect: "idempotent" });
    const huge = agent.tool("huge", () => "x".repeat(2 ** 20), { effect: "idempotent" });
    const send = agent.tool("send", ({ to }) => sent.push(to), { approval: ({ to }) => !!to });
    const handler = async () => {
      const context = { id: randomUUID() };
      seen.push([await draw({}, context), await draw(), await broken().catch(String), await huge()]);
      await send({ to: "é", cc: { b: 1, a: 2 } }).catch(String);
      await send({ to: "" }).catch(String);
    };
    const id = await create();
    await run(handler);
    assert.deepEqual(sent, []);
    assert.equal((await decide(id, "approve")).action, 'send {"cc":{"a":2,"b":1},"to":"é"}');
    await run(handler);
    await assertTask(id, { status: "DONE", retry_count: 0 });
    assert.equal(JSON.stringify(seen[0]), JSON.stringify(seen[1]));
    assert.notDeepEqual(seen[0][0], seen[0][1]);
    assert.equal(seen[0][3].length, 2 ** 20);
    assert.deepEqual([sent, warnings], [["é", ""], []]);
  });

  for (const kind of ["tool", "request"]) {
    it(`lets a parallel step finish before a ${kind} waits`, async () => {
      const { agent, create, run } = await register();
      const send = agent.tool("send", assert.fail, { approval: true });
      let runs = 0;
      const handler = async (task) => {
        await new Promise((started) => {
          task.step("slow", () => setTimeout(300, started(runs++)), { effect: "pure" }).then(started, started);
        });
        return kind === "tool" ? send().catch(String) : (await task.requestApproval("send")).note;
      };
      const id = await create();
      await run(handler);
      await decide(id, "reject");
      await run(handler);
      assert.match((await assertTask(id, { status: "DONE" })).result, /Ada decided/);
      assert.equal(runs, 1);
    });
  }

  it("throws ToolRejected for a call that a policy denies", () =>
    underPolicy("deny", async ({ create, run }, refund) => {
      const id = await create();
      await run(() => refund({ dollars: 80 }).catch((error) => [error instanceof ToolRejected]));
      await assertTask(id, { status: "DONE", result: [true] });
    }));

  it("waits when a policy asks, and then runs the call", () =>
    underPolicy("ask", async ({ create, run }, refund) => {
      const id = await create();
      const handler = async () => [await refund({ dollars: 20 }), await refund({ dollars: 80 })];
      await run(handler);
      await decide(id, "approve");
      await run(handler);
      await assertTask(id, { status: "DONE", result: [20, 80] });
    }));

  for (const source of ["tool", "task"]) {
    it(`asks before a once call after an untrusted ${source}`, async () => {
      const { agent, create, run } = await register();
      const read = agent.tool("read_page", () => "page", { effect: "idempotent", untrusted: source === "tool" });
      const post = agent.tool("post_text", ({ text }) => text, { effect: "once" });
      const id = await create({ untrusted: source === "task" });
      const handler = async () => post({ text: await read() });
      await run(handler);
      await decide(id, "approve");
      await run(handler);
      await assertTask(id, { status: "DONE", result: "page", trust: "external" });
    });
  }

  it("refuses an approval inside a step", async () => {
    const { agent, create, run } = await register();
    const id = await create();
    await run((task) => task.step("outer", agent.tool("send", assert.fail, { approval: true }), { effect: "idempotent" }));
    assert.match((await assertTask(id, { status: "FAILED" })).last_error, /outside of steps/);
  });

  it("runs outside a task, and refuses what it cannot record", async () => {
    const { agent } = await register();
    assert.equal(await agent.tool("abs", Math.abs, { effect: "idempotent" })(-1), 1);
    await assert.rejects(agent.tool("abs", Math.abs, { approval: true })(1), /needs approval/);
    await assert.rejects(agent.tool("max", Math.max, { effect: "idempotent" })(1, 2), /one object/);
    assert.throws(() => agent.tool("a/b", Math.abs, { effect: "idempotent" }), /no slash/);
  });

  it("bills each task of a client that is built once", async () => {
    const { agent, create, run } = await register();
    const openai = new OpenAI(await agent.gateway());
    const ask = () => openai.responses.create({ model: "mock", input: "Hello" });
    await assert.rejects(ask(), /no current task/);
    const ids = [await create(), await create()];
    await run(ask, { maxTasks: 2, concurrency: 2 });
    for (const id of ids) {
      assert.equal((await admin("GET", `/model-calls?task_id=${id}`)).items.length, 1);
    }
  });

  for (const [kind, hide] of [["result", String], ["error", () => assert.fail("gave up")]]) {
    it(`ends quietly when a budget refusal becomes another ${kind}`, async () => {
      const { agent, create, run, warnings } = await register();
      const model = randomUUID();
      const prices = { input_price: 1, output_price: 4, budget_usd: 0.001 };
      await admin("POST", "/models", { name: model, provider: "mock", ...prices });
      const openai = new OpenAI(await agent.gateway());
      const id = await create();
      await run(() => openai.responses.create({ model, input: "Hello" }).catch(hide));
      await assertTask(id, { status: "AWAITING_APPROVAL" });
      assert.deepEqual(warnings, []);
      await admin("POST", `/tasks/${id}/cancel`, {});
    });
  }
});
