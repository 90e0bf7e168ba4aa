// The console at Cloudflare: serves its files, and passes all that is the API's on to where that is,
// so that browsers see one address (docs/guides/console.md).

const OF_API = /^\/(api|auth|realtime|rest|mcp|account|config\.json)(\/|$)/;

/** What the API tells browsers with its own copy of the page. */
const PROTECTING = [
  "content-security-policy",
  "permissions-policy",
  "referrer-policy",
  "x-content-type-options",
  "x-frame-options",
];

/** For as long as nobody has heard from the API. */
const STRICT = "default-src 'self'; style-src 'self' 'unsafe-inline'; frame-ancestors 'none'";

export default {
  fetch(request, env) {
    const { pathname } = new URL(request.url);
    return OF_API.test(pathname) ? passOn(request, env) : fileOrPage(request, env);
  },
};

function passOn(request, env) {
  const { origin, pathname, search } = new URL(request.url);
  const api = new URL(env.ORIGIN);
  const passed = new Request(new URL(pathname + search, api), request);
  const client = request.headers.get("cf-connecting-ip");
  if (client) passed.headers.set("x-forwarded-for", client);
  // A page from here is to the API what its own is.
  if (request.headers.get("origin") === origin) passed.headers.set("origin", api.origin);
  // Where the API sends people is for their browser.
  return fetch(passed, { redirect: "manual" });
}

async function fileOrPage(request, env) {
  const { pathname } = new URL(request.url);
  const isHashed = pathname.startsWith("/assets/");
  let found = await env.ASSETS.fetch(request);
  if (found.status === 404 && !isHashed && isVisit(request)) {
    found = await env.ASSETS.fetch(new URL("/", request.url));
  }
  const answer = new Response(found.body, found);
  if (found.ok && isHashed) {
    answer.headers.set("cache-control", "public, max-age=31536000, immutable");
  }
  if (found.headers.get("content-type")?.startsWith("text/html")) {
    for (const [name, value] of await protection(env)) answer.headers.set(name, value);
  }
  return answer;
}

/** Whether somebody wants to see a place in the console, which is a page's own business. */
const isVisit = (request) => (request.headers.get("accept") ?? "").includes("text/html");

/** Asks the API, at most once a minute. */
async function protection(env) {
  try {
    const cf = { cacheEverything: true, cacheTtl: 60 };
    const { ok, headers } = await fetch(new URL("/config.json", env.ORIGIN), { cf });
    if (ok) return PROTECTING.map((name) => [name, headers.get(name) ?? ""]);
  } catch {
    // The page is served all the same: it says that the API cannot be reached.
  }
  return [["content-security-policy", STRICT]];
}
