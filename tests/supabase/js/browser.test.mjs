// What only a page does: it keeps its session, and people leave it and come back. All other files
// run in Chromium and in Node (mod.rs).

/* global auth, events */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { start } from "./chromium.mjs";
import { github } from "./github.mjs";
import {
  account, API_URL, client, devart, good, linkTo, PASSWORD, SITE_URL, sql,
} from "./surroundings.mjs";

const person = { id: 1 };
let chromium, githubs;

before(async () => {
  githubs = await github(person);
  chromium = await start();
});
after(async () => {
  await chromium?.stop();
  githubs?.close();
  // The API keeps its connection to GitHub for a while.
  githubs?.closeAllConnections();
});

const open = () => chromium.open();

const userOf = (tab) => tab.evaluate(async () => (await auth.getUser()).data.user?.email);

test("a session outlives the page, and ends with signing out", async () => {
  const email = account();
  const tab = await open();
  const refused = await tab.evaluate(
    async (email) => (await auth.signInWithPassword({ email, password: "wrong" })).error.code,
    email,
  );
  assert.equal(refused, "invalid_credentials");
  await tab.evaluate((login) => auth.signInWithPassword(login), { email, password: PASSWORD });
  await tab.reload();
  assert.equal(await userOf(tab), email);
  const second = await tab.context().newPage();
  await second.goto(SITE_URL);
  const refresh = (tab) => tab.evaluate(async () => (await auth.refreshSession()).error?.name);
  // Whichever of the two comes second may find the other's session, and keeps that.
  const errors = (await Promise.all([refresh(tab), refresh(second)])).filter(Boolean);
  assert.ok(errors.length < 2 && errors.every((it) => it === "AuthRefreshDiscardedError"), errors);
  assert.deepEqual([await userOf(tab), await userOf(second)], [email, email]);
  await tab.evaluate(() => auth.signOut());
  assert.equal(await userOf(tab), undefined);
  await tab.context().close();
});

test("a mailed link brings whoever has lost the password back to the page", async () => {
  const email = account();
  const tab = await open();
  const redirectTo = `${SITE_URL}/recovery`;
  const ask = ([email, redirectTo]) => auth.resetPasswordForEmail(email, { redirectTo });
  assert.equal((await tab.evaluate(ask, [email, redirectTo])).error, null);
  await tab.goto(await linkTo(email));
  await tab.waitForFunction(() => events.includes("PASSWORD_RECOVERY"));
  assert.ok(tab.url().startsWith(redirectTo));
  const changed = await tab.evaluate(() => auth.updateUser({ password: "another horse" }));
  assert.equal(changed.error, null);
  good(await client().auth.signInWithPassword({ email, password: "another horse" }));
  await tab.context().close();
});

test("GitHub brings a person back to the page", async () => {
  person.email = account();
  const tab = await open();
  const leave = (redirectTo) =>
    auth.signInWithOAuth({ provider: "github", options: { redirectTo } });
  await tab.evaluate(leave, `${SITE_URL}/back`);
  await tab.waitForURL(`${SITE_URL}/back*`);
  await tab.waitForFunction(() => events.includes("SIGNED_IN"));
  assert.equal(await userOf(tab), person.email);
  await tab.context().close();
});

test("whoever is invited chooses a password in the console", async () => {
  const email = `invited-${crypto.randomUUID()}@example.org`;
  const link = devart("user", "invite", email).match(/https?:\S+/)[0];
  await choosePassword(link, email);
});

test("whoever has the address that a stranger signed up with chooses the password", async () => {
  sql("select devart.set_setting('sign_up_open', 'true')");
  const email = `new-${crypto.randomUUID()}@example.org`;
  const stranger = client({ flowType: "implicit" });
  good(await stranger.auth.signUp({ email, password: "a stranger's" }));
  await choosePassword(await linkTo(email), email);
  const { error } = await stranger.auth.signInWithPassword({ email, password: "a stranger's" });
  assert.equal(error.code, "invalid_credentials");
});

/** Opens a mailed link, which leads to the console, and chooses PASSWORD there. */
async function choosePassword(link, email) {
  const tab = await open();
  await tab.goto(link);
  // The token does not stay in the address.
  await tab.waitForURL(`${API_URL}/login/link`);
  await tab.getByLabel("New password").fill(PASSWORD);
  await tab.getByRole("button", { name: "Continue" }).click();
  await tab.getByRole("button", { name: "Account" }).click();
  await tab.getByText(email, { exact: true }).waitFor();
  good(await client().auth.signInWithPassword({ email, password: PASSWORD }));
  await tab.context().close();
}
