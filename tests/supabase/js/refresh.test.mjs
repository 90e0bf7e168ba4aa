import assert from "node:assert/strict";
import { test } from "node:test";
import { api, client, good, signedIn, sql } from "./surroundings.mjs";

/** The session of somebody who has just signed in. */
async function session() {
  const person = await signedIn();
  return good(await person.auth.getSession()).session;
}

const refreshed = (refresh_token) => client().auth.refreshSession({ refresh_token });

test("a session goes on with a new refresh token each time", async () => {
  const person = await signedIn();
  const first = good(await person.auth.getSession()).session;
  const second = good(await person.auth.refreshSession()).session;
  const third = good(await person.auth.refreshSession()).session;
  assert.equal(new Set([first, second, third].map((it) => it.refresh_token)).size, 3);
  assert.equal((await api(person, "me")).status, 200);
});

test("two that refresh at once, and one whose answer was lost, go on together", async () => {
  const { refresh_token } = await session();
  const answers = await Promise.all(Array.from({ length: 8 }, () => refreshed(refresh_token)));
  const tokens = new Set(answers.map((answer) => good(answer).session.refresh_token));
  assert.equal(tokens.size, 1);
  const again = good(await refreshed(refresh_token)).session.refresh_token;
  assert.ok(tokens.has(again));
  good(await refreshed(again));
});

test("who was overtaken within seconds goes on beside the others", async () => {
  const { refresh_token } = await session();
  const second = good(await refreshed(refresh_token)).session;
  const third = good(await refreshed(second.refresh_token)).session;
  good(await refreshed(good(await refreshed(refresh_token)).session.refresh_token));
  good(await refreshed(third.refresh_token));
});

test("an old refresh token that comes again ends the session for everybody", async () => {
  const { refresh_token, user } = await session();
  const second = good(await refreshed(refresh_token)).session;
  const third = good(await refreshed(second.refresh_token)).session;
  sql(`update devart_private.refresh_tokens t set used_at = t.used_at - interval '11 seconds'
       from devart_private.sessions s where s.id = t.session_id and s.user_id = '${user.id}'`);
  const replayed = await refreshed(refresh_token);
  assert.equal(replayed.error.code, "refresh_token_already_used");
  assert.notEqual((await refreshed(third.refresh_token)).error, null);
  const { error } = await client().auth.getUser(third.access_token);
  assert.equal(error.name, "AuthSessionMissingError");
});

test("a token that never was is refused", async () => {
  for (const token of ["nonsense", "0".repeat(64)]) {
    assert.equal((await refreshed(token)).error.code, "refresh_token_not_found");
  }
});
