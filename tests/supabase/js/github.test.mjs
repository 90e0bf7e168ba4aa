import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { github } from "./github.mjs";
import { account, api, client, devart, good, SITE_URL } from "./surroundings.mjs";

const person = { id: 1 };
let server;
before(async () => { server = await github(person); });
after(() => {
  server.close();
  // The API keeps its own for a while.
  server.closeAllConnections();
});

const redirectTo = `${SITE_URL}/login`;

/** Goes where a browser goes; gives the query with which it comes to the page. */
async function visit(url, keepsCookies = true) {
  let cookie = "";
  for (;;) {
    const answer = await fetch(url, { redirect: "manual", headers: { cookie } });
    const set = answer.headers.get("set-cookie");
    if (set && keepsCookies) cookie = set.split(";")[0];
    url = answer.headers.get("location");
    assert.notEqual(url, null, `${answer.status} ${await answer.text()}`);
    if (url.startsWith(SITE_URL) || url.includes("/login/link")) return new URL(url).searchParams;
  }
}

async function leave(auth) {
  const options = { redirectTo, skipBrowserRedirect: true };
  return good(await auth.signInWithOAuth({ provider: "github", options })).url;
}

test("a person with an account comes in by its verified address", async () => {
  Object.assign(person, { id: 2, email: account("supervisor") });
  for (const email of [person.email, "renamed@example.org"]) {
    const browser = client();
    const query = await visit(await leave(browser.auth));
    const { user } = good(await browser.auth.exchangeCodeForSession(query.get("code")));
    assert.equal((await api(browser, "me")).body.role, "supervisor");
    assert.deepEqual(user.app_metadata.providers.sort(), ["email", "github"]);
    // From now on it is GitHub's number that counts.
    Object.assign(person, { email });
  }
});

test("whoever is not invited has no account, and an unverified address is nobody's", async () => {
  Object.assign(person, { id: 3, email: "stranger@example.org", verified: true });
  const refusal = async () => (await visit(await leave(client().auth))).get("error_code");
  assert.equal(await refusal(), "signup_disabled");
  Object.assign(person, { email: account("admin"), verified: false });
  assert.equal(await refusal(), "provider_email_needs_verification");

  Object.assign(person, { email: "stranger@example.org", verified: true });
  devart("user", "invite", person.email, "--role", "viewer");
  const browser = client();
  const query = await visit(await leave(browser.auth));
  good(await browser.auth.exchangeCodeForSession(query.get("code")));
  assert.equal((await api(browser, "me")).body.role, "viewer");
});

test("only the browser that left comes back, and only with a challenge", async () => {
  const url = await leave(client().auth);
  assert.equal((await visit(url, false)).get("error_code"), "bad_oauth_state");
  const bare = new URL(url);
  bare.searchParams.delete("code_challenge");
  assert.equal((await fetch(bare, { redirect: "manual" })).status, 400);
  const plain = new URL(url);
  plain.searchParams.set("code_challenge_method", "plain");
  assert.equal((await fetch(plain, { redirect: "manual" })).status, 400);
});

test("whoever does not want to comes back without a code", async () => {
  Object.assign(person, { refuses: true });
  const query = await visit(await leave(client().auth));
  assert.equal(query.get("code"), null);
  assert.equal(query.get("error_code"), "bad_oauth_callback");
  Object.assign(person, { refuses: false });
});
