// devart login, invitations, session age, suspension and turning passwords off. This API trusts
// the address in preferred_username and requires the Google domain example.org.

import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { openLogin, signInAs } from "./identity_provider.mjs";
import { inspect } from "./inspection.mjs";
import { account, API_URL, isIn, PASSWORD, signIn, sql, until, visitor } from "./surroundings.mjs";
import { HOME, onLaptop, onServer } from "./terminal.mjs";

sql("select devart.create_project('support')");
const page = await visitor();
const token = { hd: "example.org", preferred_username: "ada@example.org" };

async function call(path, body, session, method = body ? "POST" : "GET") {
  const headers = { "content-type": "application/json", ...(session && { authorization: `Bearer ${session.access_token}` }) };
  const response = await fetch(API_URL + path, { method, headers, body: body && JSON.stringify(body) });
  return { ...JSON.parse((await response.text()) || "{}"), status: response.status };
}

const grant = (type, body) => call(`/auth/v1/token?grant_type=${type}`, body);
const logIn = (email, password = PASSWORD) => grant("password", { email, password });
const me = (session) => call("/api/me", undefined, session);

async function confirmedBy(session) {
  const login = await call("/auth/v1/device", {});
  assert.equal((await grant("device_code", login)).code, "authorization_pending");
  assert.equal((await call("/auth/v1/device/confirm", login, session)).status, 204);
  return login;
}

function recoveryLink(email) {
  const token_hash = sql("select encode(sha256(uuid_send(gen_random_uuid())), 'hex')");
  sql(`select devart_private.ask_for_recovery(devart_private.user_of('${email}'), sha256('\\x${token_hash}'), null)`);
  return { type: "recovery", token_hash };
}

test("an account outside the Google domain is refused, whatever its address", async () => {
  await signInAs(page, "ada");
  await page.getByText("belongs to another organization").waitFor();
});

test("devart login opens the browser, where a new member signs in with a trusted address", async () => {
  sql("select devart.set_project_member('support', 'ada@example.org', 'supervisor')");
  const BROWSER = `${HOME}/browser`;
  writeFileSync(BROWSER, '#!/bin/sh\nprintf %s "$1" >draft && mv draft opened\n', { mode: 0o700 });
  const login = onLaptop(`login ${API_URL}`, { BROWSER });
  await until("the browser is opened", () => existsSync(`${HOME}/opened`));
  await signInAs(page, "ada", { email: undefined, email_verified: undefined }, { token, path: readFileSync(`${HOME}/opened`, "utf8") });
  await page.getByText("will act as ada@example.org").waitFor();
  await inspect(page, "sso-device");
  await page.getByRole("button", { name: "Confirm" }).click();
  await page.getByText("Your terminal is logged in").waitFor();
  assert.match((await login).stdout, /as ada@example.org \(supervisor\)/);
  await assert.rejects(onLaptop("group add staff support --role admin"), /permission denied/);
});

test("a code from another network must be typed, and works for a password account", async () => {
  const email = account("admin");
  const login = onLaptop(`login ${API_URL} --no-browser`);
  const [code] = /[A-Z]{4}-[A-Z]{4}/.exec(await once(login.child.stderr, "data"));
  sql("update devart_private.device_logins set address = '192.0.2.1'");
  await openLogin(page, `/login/device?user_code=${code}`);
  await signIn(page, email);
  await page.getByRole("button", { name: "Confirm" }).click();
  await page.getByText("started from another network").waitFor();
  assert.equal(await page.getByLabel("Code").inputValue(), "");
  for (const [typed, result] of [["AAAA-AAAA", "The code is incorrect"], [code.toLowerCase(), "is logged in"]]) {
    await page.getByLabel("Code").fill(typed);
    await page.keyboard.press("Enter");
    await page.getByText(result).waitFor();
  }
  assert.match((await login).stdout, /\(admin\)/);
  await assert.rejects(onLaptop(`user suspend ${email}`), /your own account/);
});

test("a code gives one session, and none after it has expired", async () => {
  const session = await logIn(account("viewer"));
  const [login, late] = [await confirmedBy(session), await confirmedBy(session)];
  assert.equal((await call("/auth/v1/device/confirm", login)).status, 401);
  assert.equal((await call("/auth/v1/device/confirm", login, session)).code, "device_code_not_found");
  const grants = await Promise.all([grant("device_code", login), grant("device_code", login)]);
  assert.deepEqual(grants.map((it) => it.status).sort(), [200, 404]);
  sql("update devart_private.device_logins set expires_at = now()");
  assert.equal((await grant("device_code", late)).code, "device_code_not_found");
});

test("a member of another project is invited without a role in default", async () => {
  await assert.rejects(onLaptop("user invite bob@example.org --role none"), /role/);
  sql("select devart.set_project_member('support', e, 'viewer') from unnest('{bob@example.org,cy@example.org}'::text[]) e");
  await onLaptop("user invite bob@example.org --role none");
  const [, token_hash] = /token=(\w+)/.exec(await onServer("user invite bob@example.org --role none"));
  const invited = await call("/auth/v1/verify", { type: "invite", token_hash });
  assert.equal((await call("/auth/v1/user", { password: PASSWORD }, invited, "PUT")).status, 200);
  const { project, role, installation_role } = await me(await logIn("bob@example.org"));
  assert.deepEqual([project, role, installation_role], ["support", "viewer", null]);
  assert.equal(sql("select devart_private.sign_in_by_github('1', 'cy@example.org', '{}', 'code', 'c')"), "");
});

test("a suspension ends sessions and invitations, and refuses every way to sign in", async () => {
  const email = account("admin");
  const session = await logIn(email);
  const device = await confirmedBy(session);
  assert.equal((await call("/api/users", { email: "second@example.org", role: "admin" }, session)).status, 201);
  await onLaptop(`user suspend ${email}`);
  assert.match(await onServer("user list"), new RegExp(`suspended +${email}`));
  assert.equal((await me(session)).status, 401);
  assert.equal((await grant("refresh_token", session)).code, "session_not_found");
  assert.equal((await grant("device_code", device)).code, "device_code_not_found");
  assert.equal((await logIn(email)).code, "user_banned");
  assert.equal((await call("/auth/v1/verify", recoveryLink(email))).code, "user_banned");
  assert.equal(sql(`select devart_private.sign_in_by_github('2', '${email}', '{}', 'other', 'c')`), "user_banned");
  assert.equal(sql("select count(*) from devart.users() where email = 'second@example.org'"), "0");
  await onServer(`user unsuspend ${email}`);
  assert.equal((await me(await logIn(email))).role, "admin");
  assert.equal((await me(session)).status, 401);
});

test("a session ends at its maximum age, and so does the terminal that it confirmed", async () => {
  const email = account("viewer");
  const old = await logIn(email);
  sql(`update devart_private.sessions set created_at = now() - interval '13 hours' where user_id = '${old.user.id}'`);
  const terminal = await grant("device_code", await confirmedBy(old));
  const recent = await logIn(email);
  assert.equal((await me(terminal)).status, 200);
  await onServer("settings set session_max_hours 12");
  assert.match((await grant("refresh_token", old)).code, /^session_(expired|not_found)$/);
  await until("the access token is refused", async () => (await me(terminal)).status === 401);
  assert.equal((await grant("refresh_token", recent)).status, 200);
});

test("with passwords off, only an admin who was reset on the server can use one", async () => {
  const [admin, viewer] = [account("admin"), account("viewer")];
  const session = await logIn(viewer);
  await onServer("settings set password_sign_in false");
  const reset = async (email) => /password: (\S+)/.exec(await onServer(`user reset ${email}`))[1];
  for (const response of [
    await logIn(admin),
    await call("/auth/v1/recover", { email: admin }),
    await call("/auth/v1/signup", { email: "new@example.org", password: PASSWORD }),
    await call("/auth/v1/verify", recoveryLink(admin)),
    await call("/auth/v1/user", { password: "another password" }, session, "PUT"),
    await logIn(viewer, await reset(viewer)),
  ]) {
    assert.equal(response.code, "email_provider_disabled");
  }
  const password = await reset(admin);
  await openLogin(page);
  await page.getByRole("button", { name: "Continue with SSO" }).waitFor();
  assert.equal(await page.getByLabel("Password").count(), 0);
  await page.getByRole("button", { name: "Admin recovery" }).click();
  await inspect(page, "sso-recovery");
  await signIn(page, admin, password);
  await isIn(page);
  sql("update devart_private.password_recoveries set expires_at = now()");
  assert.equal((await logIn(admin, password)).code, "email_provider_disabled");
});
