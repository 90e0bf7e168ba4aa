import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Agent, Devart } from "devart";
import { openTask } from "devart/browser";
import { VERSION } from "../dist/server-version.js";

const [MAJOR, MINOR] = VERSION.split(".").map(Number);
const OLDER = "0.9.7";
const document = (version) => () => Response.json({ info: { version } });

/** A mock of the API that gives these responses for its version in turn, and then repeats the last. */
function mock(...documents) {
  const api = { checks: 0, calls: 0 };
  const fetch = async (url) => {
    if (url.endsWith("/api/openapi.json")) return documents[Math.min(api.checks++, documents.length - 1)]();
    api.calls++;
    return Response.json({ first: true });
  };
  const options = { apiUrl: `http://devart.invalid/${randomUUID()}`, fetch };
  return Object.assign(api, { options, app: (more) => new Devart({ ...options, apiKey: "dvs_key", ...more }) });
}

function isTooOld({ code, message }) {
  assert.equal(code, "server_too_old");
  for (const part of [OLDER, VERSION, "upgrade the server first"]) assert.ok(message.includes(part), message);
  return true;
}

test("the SDK knows its version", () => {
  assert.equal(VERSION, JSON.parse(readFileSync(new URL("../package.json", import.meta.url))).version);
});

test("an agent refuses an older server before it claims", async () => {
  const api = mock(document(OLDER));
  const agent = new Agent({ ...api.options, apiKey: "dva_key", logger: { warn() {} } });
  await assert.rejects(agent.run(assert.fail, { handleSignals: false }), isTooOld);
  assert.equal(api.calls, 0);
});

test("an application is refused until its server is upgraded", async () => {
  const api = mock(document(OLDER), document(VERSION));
  const app = api.app();
  await assert.rejects(app.emitEvent("ready"), isTooOld);
  assert.equal(api.calls, 0);
  assert.equal(await app.emitEvent("ready"), true);
});

for (const version of [`${MAJOR}.${MINOR}.0-rc.1`, `${MAJOR}.${MINOR + 100}.0`, `${MAJOR + 1}.0.0`]) {
  test(`a server of ${version} is checked once`, async () => {
    const api = mock(document(version));
    for (const app of [api.app(), api.app()]) await Promise.all([app.emitEvent("a"), app.emitEvent("b")]);
    assert.deepEqual([api.checks, api.calls], [1, 4]);
  });
}

const failures = {
  "no connection": () => Promise.reject(new TypeError("fetch failed")),
  "a proxy's error": () => new Response("<h1>Away</h1>", { status: 502 }),
};
for (const [name, failure] of Object.entries(failures)) {
  test(`the check is retried after ${name}`, async () => {
    const api = mock(failure, failure, document(OLDER));
    await assert.rejects(api.app({ retrySeconds: 0 }).emitEvent("ready"), { code: "no_answer" });
    await assert.rejects(api.app().emitEvent("ready"), isTooOld);
    assert.deepEqual([api.checks, api.calls], [3, 0]);
  });
}

test("a proxy may hide the version", async () => {
  for (const status of [200, 403]) {
    const api = mock(() => new Response("<html>", { status }));
    const app = api.app();
    await app.emitEvent("a");
    await app.emitEvent("b");
    assert.deepEqual([api.checks, api.calls], [1, 2]);
  }
});

test("a browser leaves the check to its backend", async () => {
  const api = mock(document(OLDER));
  await openTask(randomUUID(), { ...api.options, token: () => "dvb_token" }).output();
  assert.deepEqual([api.checks, api.calls], [0, 1]);
});
