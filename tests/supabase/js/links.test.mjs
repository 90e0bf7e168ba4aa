import assert from "node:assert/strict";
import { test } from "node:test";
import {
  account, api, client, devart, follow, good, linkTo, PASSWORD, signedIn, SITE_URL, sql,
} from "./surroundings.mjs";

const redirectTo = `${SITE_URL}/login?next=%2Ftasks`;

test("who has lost the password gets a link, once", async () => {
  const email = account();
  const [person, elsewhere] = [client(), await signedIn(email)];
  good(await person.auth.resetPasswordForEmail(email, { redirectTo }));
  const link = await linkTo(email);
  // Programs that look into mails open it, too.
  await follow(link);
  const query = await follow(link);
  assert.equal(query.get("next"), "/tasks");

  const stolen = await client().auth.exchangeCodeForSession(query.get("code"));
  assert.equal(stolen.error.name, "AuthPKCECodeVerifierMissingError");
  good(await person.auth.exchangeCodeForSession(query.get("code")));
  good(await person.auth.updateUser({ password: "another horse" }));
  good(await client().auth.signInWithPassword({ email, password: "another horse" }));
  assert.equal((await api(elsewhere, "me")).status, 401);
  assert.equal((await follow(link)).get("error_code"), "otp_expired");
});

test("a link without PKCE brings its token to the page", async () => {
  const email = account();
  const person = client({ flowType: "implicit" });
  good(await person.auth.resetPasswordForEmail(email, { redirectTo }));
  const query = await follow(await linkTo(email));
  const { type, token_hash } = Object.fromEntries(query);
  assert.equal(type, "recovery");
  const wrong = await person.auth.verifyOtp({ type: "invite", token_hash });
  assert.equal(wrong.error.code, "otp_expired");
  assert.equal(good(await person.auth.verifyOtp({ type, token_hash })).user.email, email);
  assert.equal((await person.auth.verifyOtp({ type, token_hash })).error.code, "otp_expired");
});

test("nobody is told whether there is an account", async () => {
  const answer = await client().auth.resetPasswordForEmail("nobody@example.org", { redirectTo });
  assert.deepEqual(answer, { data: {}, error: null });
});

test("whoever is invited chooses a password and has the role", async () => {
  const email = `invited-${crypto.randomUUID()}@example.org`;
  const printed = devart("user", "invite", email, "--role", "supervisor");
  const query = await follow(printed.match(/https?:\S+/)[0]);
  const person = client();
  good(await person.auth.verifyOtp({ type: "invite", token_hash: query.get("token_hash") }));
  good(await person.auth.updateUser({ password: PASSWORD }));
  assert.equal((await api(await signedIn(email), "me")).body.role, "supervisor");
});

test("anybody can make an account where that is open, and sees nothing", async () => {
  const email = `new-${crypto.randomUUID()}@example.org`;
  const signUp = () =>
    client().auth.signUp({ email, password: PASSWORD, options: { emailRedirectTo: redirectTo } });
  assert.equal((await signUp()).error.code, "signup_disabled");

  const admin = await signedIn(account("admin"));
  const set = (key, value) =>
    api(admin, `settings/${key}`, { method: "PUT", body: JSON.stringify({ value }) });
  assert.equal((await set("sign_up_open", true)).status, 200);
  const person = client();
  const options = { emailRedirectTo: redirectTo, data: { name: "Ada" } };
  const { user, session } = good(await person.auth.signUp({ email, password: PASSWORD, options }));
  assert.equal(session, null);
  assert.notEqual((await client().auth.signInWithPassword({ email, password: PASSWORD })).error, null);

  const code = (await follow(await linkTo(email))).get("code");
  const confirmed = good(await person.auth.exchangeCodeForSession(code)).user;
  assert.deepEqual([confirmed.id, confirmed.user_metadata], [user.id, { name: "Ada" }]);
  await signedIn(email);
  assert.equal((await api(person, "me")).body.role, null);
  assert.deepEqual((await api(person, "tasks")).body.items, []);

  // A second time the answer is the same, and the owner is told.
  const again = good(await signUp());
  assert.deepEqual(Object.keys(again.user).sort(), Object.keys(user).sort());
  assert.equal(await linkTo(email, 2), redirectTo);

  // Whose confirmed domain is listed may look.
  assert.equal((await set("new_user_domains", ["example.com"])).status, 200);
  const colleague = client();
  const theirs = `new-${crypto.randomUUID()}@example.com`;
  good(await colleague.auth.signUp({ email: theirs, password: PASSWORD, options }));
  const next = (await follow(await linkTo(theirs))).get("code");
  good(await colleague.auth.exchangeCodeForSession(next));
  assert.equal((await api(colleague, "me")).body.role, "viewer");
});

test("another address is confirmed by the old one and then by itself", async () => {
  const [email, next] = [account(), `next-${crypto.randomUUID()}@example.org`];
  const person = await signedIn(email);
  const emailRedirectTo = redirectTo;
  const asked = good(await person.auth.updateUser({ email: next }, { emailRedirectTo }));
  assert.deepEqual([asked.user.email, asked.user.new_email], [email, next]);
  for (const [asked, has] of [[email, email], [next, next]]) {
    const { type, token_hash } = Object.fromEntries(await follow(await linkTo(asked)));
    assert.equal(good(await person.auth.verifyOtp({ type, token_hash })).user.email, has);
  }
  assert.ok(await linkTo(email, 2), "the old address is told");
  good(await client().auth.signInWithPassword({ email: next, password: PASSWORD }));
  assert.equal(sql(`select count(*) from auth.users where email = '${email}'`), "0");
});
