// The Worker in Cloudflare's own runtime, offline, before a real API (tests/console/worker.rs).

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { after, before, test } from "node:test";
import { WebSocket, WebSocketServer } from "ws";

const { API_URL, REALTIME_PORT } = process.env;
const VISIT = { headers: { accept: "text/html,*/*;q=0.8" } };

// It asks nobody where we are, nor tells anybody.
const OFFLINE = { CLOUDFLARE_CF_FETCH_ENABLED: "false", WRANGLER_SEND_METRICS: "false" };

let worker, url;

before(async () => {
  const settings = ["--config", "../wrangler.toml", "--ip", "127.0.0.1", "--port", "0"];
  worker = spawn(
    process.execPath,
    ["node_modules/wrangler/bin/wrangler.js", "dev", ...settings, "--var", `ORIGIN:${API_URL}`],
    {
      // A group of its own: the runtime is a process below it.
      detached: true,
      env: { ...process.env, ...OFFLINE },
      stdio: ["ignore", "pipe", "inherit"],
    },
  );
  url = await new Promise((resolve, reject) => {
    let said = "";
    worker.stdout.on("data", (text) => {
      said += text;
      const ready = said.match(/Ready on (http:\S+)/);
      if (ready) resolve(ready[1]);
    });
    worker.on("exit", () => reject(new Error(`it did not start: ${said}`)));
  });
});
after(() => process.kill(-worker.pid));

const get = (path, options) => fetch(url + path, { redirect: "manual", ...options });

test("every place of the console can be visited, with the API's policy", async () => {
  const page = await get("/", VISIT);
  assert.equal(page.status, 200);
  const { headers } = await fetch(`${API_URL}/config.json`);
  const policy = headers.get("content-security-policy");
  assert.match(policy, /script-src 'self';/);
  assert.equal(page.headers.get("content-security-policy"), policy);
  const place = await get("/marketplace/a/b/1.2.0", VISIT);
  assert.equal(place.status, 200);
  assert.equal(await place.text(), await page.text());
});

test("what the page is made of is kept, and what is gone is not found", async () => {
  const page = await (await get("/", VISIT)).text();
  const [, script] = page.match(/src="(\/assets\/[^"]+)"/);
  const found = await get(script);
  assert.match(found.headers.get("content-type"), /javascript/);
  assert.match(found.headers.get("cache-control"), /immutable/);
  assert.equal((await get("/assets/gone.js", VISIT)).status, 404);
});

test("the API answers, and its redirects are the browser's", async () => {
  const settings = await (await get("/config.json")).json();
  assert.equal(settings.idle_minutes, 480);
  const refused = await get("/api/me");
  assert.equal(refused.status, 401);
  assert.equal((await refused.json()).code, "unauthenticated");
  const login = { email: "nobody@example.org", password: "wrong" };
  const answer = await get("/auth/v1/token?grant_type=password", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(login),
  });
  assert.equal(answer.status, 400);
  assert.equal((await answer.json()).error_code, "invalid_credentials");
  const docs = await get("/api/docs");
  assert.equal(docs.status, 303);
});

test("a WebSocket goes through both to whoever tells of changed rows", async () => {
  const realtime = new WebSocketServer({ host: "127.0.0.1", port: Number(REALTIME_PORT) });
  let asked;
  realtime.on("connection", (socket, request) => {
    asked = request;
    socket.on("message", (text) => socket.send(`heard ${text}`));
  });
  const path = "/realtime/v1/websocket?apikey=k&vsn=2.0.0";
  const browser = new WebSocket(url.replace("http", "ws") + path, { origin: url });
  const heard = await new Promise((resolve, reject) => {
    browser.on("open", () => browser.send("hello"));
    browser.on("message", (text) => resolve(String(text)));
    browser.on("error", reject);
  });
  assert.equal(heard, "heard hello");
  assert.equal(asked.url, path);
  assert.equal(asked.headers.origin, API_URL);
  browser.terminate();
  realtime.close();
});
