import assert from "node:assert/strict";
import { test } from "node:test";
import { account, api, client, good, PASSWORD, signedIn } from "./surroundings.mjs";

test("a person signs in, and reads and changes the account", async () => {
  const email = account("supervisor");
  const person = client();
  const { session, user } = good(
    await person.auth.signInWithPassword({ email: email.toUpperCase(), password: PASSWORD }),
  );
  assert.equal(user.email, email);
  assert.equal(session.expires_in, 3600);
  assert.equal((await api(person, "me")).body.role, "supervisor");

  const changed = good(await person.auth.updateUser({ data: { name: "Ada", colour: "blue" } }));
  assert.deepEqual(changed.user.user_metadata, { name: "Ada", colour: "blue" });
  good(await person.auth.updateUser({ data: { colour: null } }));
  const read = good(await person.auth.getUser()).user;
  assert.deepEqual(read.user_metadata, { name: "Ada" });
  assert.deepEqual(read.identities.map((it) => it.provider), ["email"]);
  const { claims } = good(await person.auth.getClaims());
  assert.equal(claims.email, email);
  assert.equal(claims.amr[0].method, "password");
});

test("a wrong password and an unknown address are refused alike", async () => {
  const attempts = [
    { email: account(), password: "wrong horse" },
    { email: "nobody@example.org", password: PASSWORD },
  ];
  const errors = [];
  for (const attempt of attempts) {
    const { error } = await client().auth.signInWithPassword(attempt);
    errors.push([error.status, error.code, error.message]);
  }
  assert.deepEqual(errors[0], [400, "invalid_credentials", "Invalid login credentials"]);
  assert.deepEqual(errors[1], errors[0]);
});

test("a new password is checked, ends the other sessions, and is the only one", async () => {
  const email = account();
  const [person, elsewhere] = [await signedIn(email), await signedIn(email)];
  const weak = await person.auth.updateUser({ password: "short" });
  assert.equal(weak.error.code, "weak_password");
  assert.deepEqual(weak.error.reasons, ["length"]);
  const same = await person.auth.updateUser({ password: PASSWORD });
  assert.equal(same.error.code, "same_password");

  good(await person.auth.updateUser({ password: "another horse" }));
  assert.equal((await api(person, "me")).status, 200);
  assert.equal((await api(elsewhere, "me")).status, 401);
  const old = await client().auth.signInWithPassword({ email, password: PASSWORD });
  assert.equal(old.error.code, "invalid_credentials");
  good(await client().auth.signInWithPassword({ email, password: "another horse" }));
});

test("signing out ends this session, the others, or all", async () => {
  const email = account();
  const people = [];
  for (let count = 0; count < 4; count += 1) people.push(await signedIn(email));
  // As they are in other places: the client forgets its own.
  const tokens = [];
  for (const person of people) {
    tokens.push(good(await person.auth.getSession()).session.access_token);
  }
  const live = async () => {
    const answers = tokens.map((token) => client().auth.getUser(token));
    return (await Promise.all(answers)).map(({ error }) => error === null);
  };
  assert.deepEqual(await live(), [true, true, true, true]);
  good(await people[0].auth.signOut({ scope: "local" }));
  assert.deepEqual(await live(), [false, true, true, true]);
  good(await people[1].auth.signOut({ scope: "others" }));
  assert.deepEqual(await live(), [false, true, false, false]);
  people.push(await signedIn(email));
  good(await people[4].auth.signOut());
  assert.deepEqual(await live(), [false, false, false, false]);
});

test("a client whose session has ended elsewhere signs out by itself", async () => {
  const email = account();
  const [person, elsewhere] = [await signedIn(email), await signedIn(email)];
  good(await elsewhere.auth.signOut());
  const { error } = await person.auth.getUser();
  assert.equal(error.name, "AuthSessionMissingError");
  assert.equal(good(await person.auth.getSession()).session, null);
});
