// Chromium, and the page on which the client runs there: of another origin than the API's.

/* global supabase */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { chromium } from "playwright-core";

const { API_URL, SITE_URL } = process.env;

const library = readFileSync("node_modules/@supabase/supabase-js/dist/umd/supabase.js");
const page = `<!doctype html><title>login</title><script src="/supabase.js"></script><script>
  const auth = supabase.createClient("${API_URL}", "any key", { auth: { flowType: "pkce" } }).auth;
  const events = [];
  auth.onAuthStateChange((event) => { events.push(event); });
</script>`;

/** Starts both. */
export async function start() {
  const site = createServer((request, response) => {
    const isLibrary = request.url === "/supabase.js";
    response.writeHead(200, { "content-type": isLibrary ? "text/javascript" : "text/html" });
    response.end(isLibrary ? library : page);
  });
  await new Promise((resolve) => site.listen(Number(new URL(SITE_URL).port), "127.0.0.1", resolve));
  const browser = await chromium.launch({
    executablePath: "/usr/bin/chromium-headless-shell",
    // Chromium's sandbox does not work for root.
    chromiumSandbox: process.getuid() !== 0,
    args: ["--disable-background-networking", "--disable-component-update", "--disable-sync"],
  });
  return {
    /** A browser of its own, on the page. */
    async open() {
      const tab = await (await browser.newContext()).newPage();
      await tab.goto(SITE_URL);
      return tab;
    },
    async stop() {
      await browser.close();
      site.close();
      site.closeAllConnections();
    },
  };
}

let shared;

/** A client whose calls are made on the page, and answered as Node's own client answers them. */
export function client(auth) {
  shared ??= start().then(async (started) => ({ ...started, tab: await started.open() }));
  // Each with a session of its own, though all are on one page.
  const settings = { ...auth, storageKey: randomUUID() };
  const theirs = shared.then(({ tab }) =>
    tab.evaluateHandle(
      ([url, auth]) => supabase.createClient(url, "any key", { auth }).auth,
      [API_URL, settings],
    ),
  );
  const call = (method) => async (...given) => {
    const { data, error } = await (await theirs).evaluate(answerOf, [method, given]);
    return { data, error: error && Object.assign(new Error(error.message), error) };
  };
  // What has a method `then` is taken for a promise.
  const get = (_, method) => (method === "then" ? undefined : call(method));
  return { auth: new Proxy({}, { get }) };
}

/** On the page. Of an error only name and message would come from there by themselves. */
async function answerOf(auth, [method, given]) {
  const { data, error } = await auth[method](...given);
  return { data, error: error && { ...error, name: error.name, message: error.message } };
}

/** Ends what clients have started. */
export async function stop() {
  await (await shared)?.stop();
}
