import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { Heartbeat } from "../dist/heartbeat.js";
import { Lease } from "../dist/lease.js";
import { Transport } from "../dist/transport.js";
import { admin, assertTask, eventually, register, setting } from "./support.mjs";

/** Runs a task for each result, and lets all handlers return together. */
async function finishTogether(results, { sendBatch = fetch, before = () => {} } = {}) {
  const sizes = [];
  const { run, create, warnings } = await register({
    fetch(url, request) {
      if (!url.endsWith("/tasks/complete")) return fetch(url, request);
      sizes.push(JSON.parse(request.body).items.length);
      return sendBatch(url, request);
    },
  });
  const ids = await Promise.all(results.map((_, index) => create({ payload: { index } })));
  let started = 0;
  const ready = eventually(() => started === ids.length).then(() => before(ids));
  const handle = async (task) => {
    started++;
    await ready;
    return results[task.payload.index];
  };
  await run(handle, { maxTasks: ids.length, concurrency: ids.length });
  return { ids, sizes, warnings };
}

describe("batches", { timeout: 240_000 }, () => {
  test("a bad result harms only its task", async () => {
    const { ids, sizes } = await finishTogether([{ a: 1 }, undefined, "\0", "x".repeat(300_000), NaN]);
    assert.deepEqual(sizes, [3]);
    await assertTask(ids[0], { status: "DONE", result: { a: 1 } });
    await assertTask(ids[1], { status: "DONE", result: null });
    for (const id of ids.slice(2)) await assertTask(id, { status: "FAILED" });
  });

  test("a lost lease harms only its task", async () => {
    const before = ([id]) => admin("POST", `/tasks/${id}/cancel`, {});
    const { ids, warnings } = await finishTogether([0, 1, 2], { before });
    assert.match(warnings.join(), new RegExp(`dropped the outcome of task ${ids[0]}`));
    for (const result of [1, 2]) await assertTask(ids[result], { status: "DONE", result });
  });

  test("a raw number keeps its digits", () => {
    const program = `
      import { Completions } from "${new URL("../dist/completions.js", import.meta.url)}";
      const lease = { signal: {}, send: (_, body) => console.log(JSON.stringify(body.result)) };
      await new Completions().complete(lease, JSON.rawJSON("9007199254740993"));`;
    const flags = JSON.rawJSON ? [] : ["--harmony-json-parse-with-source"];
    const sent = execFileSync(process.execPath, [...flags, "--input-type=module", "-e", program]);
    assert.equal(String(sent).trim(), "9007199254740993");
  });

  const failures = {
    "a lost response": (url, request) => fetch(url, request).then(() => new Response("", { status: 502 })),
    "a refused batch": (url, request) => fetch(`${url}-unknown`, request),
  };
  for (const [name, sendBatch] of Object.entries(failures)) {
    test(`${name} loses no result`, async () => {
      const { ids, sizes } = await finishTogether([0, 1], { sendBatch });
      assert.deepEqual(sizes, [2]);
      for (const result of [0, 1]) await assertTask(ids[result], { status: "DONE", result, attempt: 1 });
    });
  }

  test("a blocked completion does not hold up the next", async () => {
    let isBlocked = false;
    const { run, create } = await register({
      async fetch(url, request) {
        if (url.endsWith(`${first}/status`)) {
          isBlocked = true;
          await eventually(async () => (await admin("GET", `/tasks/${second}`)).status === "DONE");
        }
        return fetch(url, request);
      },
    });
    const [first, second] = [await create(), await create()];
    await run((task) => task.id === first || eventually(() => isBlocked), { maxTasks: 2, concurrency: 2 });
    await assertTask(first, { status: "DONE" });
  });

  test("heartbeats list 10,000 leases and find a lost one without asking for each", async () => {
    const { key } = await register();
    const tokens = Array.from({ length: 10_000 }, () => randomUUID());
    const lost = tokens[7777];
    const listed = new Set();
    let extensions = 0;
    // The leases are made up. The real API checks the large heartbeats and refuses the lost lease.
    const send = async (url, request) => {
      if (request.method === "GET") return fetch(url, request);
      const { detail, lease_token } = JSON.parse(request.body);
      if (!detail) {
        extensions++;
        return lease_token === lost ? fetch(url, request) : Response.json({});
      }
      if (detail.lease_tokens.length > 100) assert.equal((await fetch(url, request)).status, 200);
      for (const token of detail.lease_tokens) listed.add(token);
      return Response.json({ leases_extended: detail.lease_tokens.filter((it) => it !== lost).length });
    };
    const patient = (url, request) => send(url, { ...request, signal: undefined });
    const api = new Transport(setting("DEVART_API_URL"), key, 0, patient);
    const heartbeat = new Heartbeat(api, 3600, console, assert.fail);
    const leases = tokens.map((token) => {
      return new Lease(api, { task_id: token, lease_token: token, lease_expires_at: "2099-01-01" }, console);
    });
    for (const lease of leases) heartbeat.add(lease);
    await heartbeat.beat();
    const ended = leases.filter((lease) => lease.signal.aborted).map((lease) => lease.task.task_id);
    assert.deepEqual([listed.size, ended, extensions], [10_000, [lost], 100]);
  });
});
