import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Agent, Devart } from "devart";
import { openTask } from "devart/browser";
import { VERSION } from "../dist/server-version.js";
import { Transport } from "../dist/transport.js";

const [MAJOR, MINOR] = VERSION.split(".").map(Number);
const OLDER = "0.9.7";
const POLICY = {
  "Permissions-Policy": "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()",
};
const REQUEST_ID = { "X-Request-Id": "1" };
const page = (status, headers) => () => new Response("<html>", { status, headers });
const health = (version) => page(200, { ...POLICY, ...REQUEST_ID, "Devart-Version": version });

/** A mock of the API that gives these responses for its version in turn, and then repeats the last. */
function mock(...responses) {
  const api = { checks: 0, calls: 0 };
  const fetch = async (url) => {
    if (url.endsWith("/healthz")) return responses[Math.min(api.checks++, responses.length - 1)]();
    api.calls++;
    return api.outage?.() ?? Response.json({ first: true });
  };
  const options = { apiUrl: `http://devart.invalid/${randomUUID()}`, fetch };
  return Object.assign(api, { options, app: (more) => new Devart({ ...options, apiKey: "dvs_key", ...more }) });
}

function isTooOld({ code, message }, version = OLDER) {
  assert.equal(code, "server_too_old");
  const expected = `upgrade the server first: its version is ${version}, and this program's is ${VERSION}`;
  assert.ok(message.includes(expected), message);
  return true;
}

test("the SDK knows its version", () => {
  assert.equal(VERSION, JSON.parse(readFileSync(new URL("../package.json", import.meta.url))).version);
});

test("an agent refuses an older server before it claims", async () => {
  const api = mock(health(OLDER));
  const agent = new Agent({ ...api.options, apiKey: "dva_key", logger: { warn() {} } });
  await assert.rejects(agent.run(assert.fail, { handleSignals: false }), isTooOld);
  assert.equal(api.calls, 0);
});

test("a server that sends no version is recognized by its other headers", async () => {
  for (const status of [200, 503]) {
    const api = mock(page(status, { ...POLICY, ...REQUEST_ID }));
    await assert.rejects(api.app().emitEvent("ready"), (it) => isTooOld(it, "0.11.0 or earlier"));
    assert.equal(api.calls, 0);
  }
});

test("an application is refused until its server is upgraded", async () => {
  const api = mock(health(OLDER), health(VERSION));
  const app = api.app();
  await assert.rejects(app.emitEvent("ready"), isTooOld);
  assert.equal(api.calls, 0);
  assert.equal(await app.emitEvent("ready"), true);
});

for (const version of [`${MAJOR}.${MINOR}.0-rc.1`, `${MAJOR}.${MINOR + 100}.0`, `${MAJOR + 1}.0.0`]) {
  test(`a server of ${version} is checked once`, async () => {
    const api = mock(health(version));
    for (const app of [api.app(), api.app()]) await Promise.all([app.emitEvent("a"), app.emitEvent("b")]);
    assert.deepEqual([api.checks, api.calls], [1, 4]);
  });
}

const failures = {
  "no connection": [() => Promise.reject(new TypeError("fetch failed")), 0],
  "a proxy's error": [page(502), 2],
};
for (const [name, [outage, failedCalls]] of Object.entries(failures)) {
  test(`the check is retried after ${name}`, async () => {
    const api = Object.assign(mock(outage, outage, health(OLDER)), { outage });
    await assert.rejects(api.app({ retrySeconds: 0 }).emitEvent("ready"), { code: "no_answer" });
    await assert.rejects(api.app().emitEvent("ready"), isTooOld);
    assert.deepEqual([api.checks, api.calls], [3, failedCalls]);
  });
}

test("a proxy may hide the version", async () => {
  const otherPolicy = page(200, { "Permissions-Policy": "camera=()", ...REQUEST_ID });
  for (const hidden of [page(200), page(302), page(403), page(502), page(200, POLICY), otherPolicy, health("unknown")]) {
    const api = mock(hidden);
    const app = api.app();
    await app.emitEvent("a");
    await app.emitEvent("b");
    assert.deepEqual([api.checks, api.calls], [1, 2]);
  }
});

test("a signal ends one call's wait for the check", { timeout: 5000 }, async () => {
  let respond;
  const api = mock(() => new Promise((resolve) => (respond = resolve)));
  const transport = new Transport(api.options.apiUrl, "dvs_key", 0, api.options.fetch);
  const controller = new AbortController();
  const [aborted, other] = [controller.signal, undefined].map((signal) =>
    transport.request("GET", "/api/tasks", undefined, { signal }),
  );
  controller.abort();
  await assert.rejects(aborted, { name: "AbortError" });
  respond(health(VERSION)());
  await other;
  assert.deepEqual([api.checks, api.calls], [1, 1]);
});

test("a browser leaves the check to its backend", async () => {
  const api = mock(health(OLDER));
  await openTask(randomUUID(), { ...api.options, token: () => "dvb_token" }).output();
  assert.deepEqual([api.checks, api.calls], [0, 1]);
});
