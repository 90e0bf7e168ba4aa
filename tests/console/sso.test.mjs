// Single sign-on with a real provider.

import assert from "node:assert/strict";
import { test } from "node:test";
import { newKey, openLogin, rotateKey, signInAs, start, stop } from "./identity_provider.mjs";
import { inspect } from "./inspection.mjs";
import { account, ask, signedIn, sql, visitor } from "./surroundings.mjs";

sql(`select devart.create_project('support'), devart.create_project('sales'),
            devart.set_group_role('helpers', 'support', 'viewer'), devart.set_group_role('leads', 'support', 'admin'),
            devart.set_group_role('leads', 'sales', 'admin'), devart.set_group_role('leads', 'default', 'viewer')`);
const page = await visitor();

/** Lands on the icon, because the console is slower and reloads itself to enter a project. */
async function rolesAfter(subject, claims, faults) {
  await signInAs(page, subject, claims, { ...faults, path: "/login?next=/icon.svg" });
  await page.waitForURL(({ pathname }) => pathname === "/icon.svg");
  const { body } = await ask(page, "GET", "/api/projects");
  return Object.fromEntries(body.items.map(({ name, role }) => [name, role]));
}

async function isRefused(reason) {
  await page.getByRole("heading", { name: "Could not sign in" }).waitFor();
  assert.match(await page.getByRole("main").innerText(), reason);
  assert.equal(await page.evaluate(() => localStorage.getItem("devart.session")), null);
}

test("the first sign-in creates an account without a role", async () => {
  await openLogin(page);
  await page.getByRole("button", { name: "Continue with SSO" }).waitFor();
  await inspect(page, "sso-login");
  assert.deepEqual(await rolesAfter("ada", { groups: ["unmapped"] }), {});
  await page.goto("/");
  await page.getByText("You have no role yet.").waitFor();
});

test("groups add and remove their own roles, and too many groups change nothing", async () => {
  sql("select devart.set_project_member('sales', 'bob@example.org', 'viewer')");
  const all = { default: "viewer", sales: "viewer", support: "admin" };
  assert.deepEqual(await rolesAfter("bob", { groups: ["helpers", "leads"] }), all);
  assert.deepEqual(await rolesAfter("bob", {}, { token: { _claim_names: { groups: "src1" } } }), all);
  assert.match(sql("select known_at from devart.users() where email = 'bob@example.org'"), /groups not sent/);
  assert.deepEqual(await rolesAfter("bob", {}, { token: { groups: ["helpers"] } }), { sales: "viewer", support: "viewer" });
  assert.deepEqual(await rolesAfter("bob"), { sales: "viewer" });
});

test("only a verified address links an account, and afterwards only the subject counts", async () => {
  const email = account("supervisor");
  await signInAs(page, "cy", { email, email_verified: false });
  await isRefused(/no verified email address/);
  await inspect(page, "sso-refused");
  assert.deepEqual(await rolesAfter("cy", { email: email.toUpperCase() }), { default: "supervisor" });
  assert.deepEqual(await rolesAfter("cy", { email: account("admin") }), { default: "supervisor" });
  await signInAs(page, "successor", { email });
  await isRefused(/linked to another user/);
});

test("a token can have a listed second audience, and roles as an object's keys", async () => {
  const token = { aud: ["project", "devart"], azp: "devart", groups: { helpers: { 1: "example.org" } } };
  assert.deepEqual(await rolesAfter("eve", {}, { token }), { support: "viewer" });
});

for (const [reason, faults] of [
  [/wrong nonce/, { token: { nonce: "another" } }],
  [/wrong audience/, { token: { aud: "another" } }],
  [/API_OIDC_EXTRA_AUDIENCES/, { token: { aud: ["devart", "another"] } }],
  [/has the wrong audience/, { token: { aud: ["devart", "sibling"], azp: "sibling" } }],
  [/wrong issuer/, { token: { iss: `${process.env.API_OIDC_ISSUER}/another` } }],
  [/has expired/, { token: { exp: 1 } }],
  [/invalid signature/, { key: newKey() }],
  [/refused the sign-in: Not assigned/, { refusal: "Not assigned" }],
  [/not responding/, { failingPath: "/token" }],
  [/did not return your profile/, { failingPath: "/me" }],
]) {
  test(`a failed sign-in creates no account and says: ${reason.source}`, async () => {
    await signInAs(page, "dee", {}, faults);
    await isRefused(reason);
    assert.equal(sql("select devart_private.user_of('dee@example.org')"), "");
  });
}

test("the provider is down, and returns with a new key", async () => {
  stop();
  await openLogin(page);
  await page.getByRole("button", { name: "Continue with SSO" }).click();
  await isRefused(/not responding/);
  rotateKey();
  await start();
  assert.deepEqual(await rolesAfter("ada", { groups: ["helpers"] }), { support: "viewer" });
});

test("an admin maps a group and suspends a user on the Users page", async () => {
  const admin = await signedIn("admin", "/people");
  await admin.getByRole("button", { name: "Add group" }).click();
  await admin.getByLabel("Group", { exact: true }).fill("staff");
  await admin.keyboard.press("Enter");
  const remove = admin.getByRole("button", { name: "Remove staff from default" });
  await remove.waitFor();
  assert.deepEqual(await rolesAfter("ada", { groups: ["staff"] }), { default: "viewer" });
  await remove.click();
  await admin.getByRole("button", { name: "Remove", exact: true }).click();
  await admin.getByText("staff", { exact: true }).waitFor({ state: "detached" });

  await admin.getByText("ada@example.org").click();
  await admin.getByRole("button", { name: "Suspend", exact: true }).click();
  await admin.getByRole("button", { name: "Suspend user" }).click();
  await admin.getByRole("button", { name: "Unsuspend" }).waitFor();
  await inspect(admin, "sso-users");
  assert.equal((await ask(page, "GET", "/api/me")).status, 401);
  await signInAs(page, "ada");
  await isRefused(/suspended/);
  await admin.getByRole("button", { name: "Unsuspend" }).click();
  await admin.getByText("can sign in again").first().waitFor();
  assert.deepEqual(await rolesAfter("ada", { groups: ["staff", "helpers"] }), { support: "viewer" });
});
