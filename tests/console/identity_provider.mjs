// A real OpenID provider at API_OIDC_ISSUER, with a login form that asks only for the subject.

import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { after } from "node:test";
import Provider from "oidc-provider";
import { API_URL } from "./surroundings.mjs";

const { API_OIDC_ISSUER, API_OIDC_CLIENT_ID, API_OIDC_CLIENT_SECRET } = process.env;
const FORM = `<!doctype html><title>Provider</title><form><label>Subject <input name="subject"></label><button>Log in</button></form>`;

/** Claims by subject. The provider returns them from its UserInfo endpoint. */
const users = new Map();
/** The faults of the current sign-in. */
let changes = {};
let handle;

export function newKey() {
  return generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
}

/** Restarts the provider with a new signing key, and without the old one. */
export function rotateKey() {
  const key = newKey();
  const provider = new Provider(API_OIDC_ISSUER, {
    clients: [{ client_id: API_OIDC_CLIENT_ID, client_secret: API_OIDC_CLIENT_SECRET, redirect_uris: [`${API_URL}/auth/v1/oidc/callback`] }],
    jwks: { keys: [key.export({ format: "jwk" })] },
    cookies: { keys: [randomUUID()] },
    claims: { email: ["email", "email_verified"], profile: ["name"], groups: ["groups"] },
    pkce: { required: () => true },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...users.get(sub) }) }),
    // The built-in pages load fonts from the internet.
    features: { devInteractions: { enabled: false } },
    renderError: (context, error) => void (context.body = error),
  });
  provider.use(async (context, next) => {
    if (context.path.startsWith("/interaction/")) return interact(provider, context);
    if (context.path === changes.failingPath) return void (context.status = 503);
    await next();
    if (context.body?.id_token && (changes.token || changes.key)) {
      context.body.id_token = resigned(context.body.id_token, changes.token, changes.key ?? key);
    }
  });
  handle = provider.callback();
}

async function interact(provider, context) {
  const accountId = context.query.subject;
  if (!accountId) return void (context.body = FORM);
  const { params } = await provider.interactionDetails(context.req, context.res);
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = changes.refusal
    ? { error: "access_denied", error_description: changes.refusal }
    : { login: { accountId }, consent: { grantId: await grant.save() } };
  context.redirect(await provider.interactionResult(context.req, context.res, result));
}

function resigned(token, claims, key) {
  const [header, payload] = token.split(".");
  const changed = { ...JSON.parse(Buffer.from(payload, "base64url")), ...claims };
  const signed = `${header}.${Buffer.from(JSON.stringify(changed)).toString("base64url")}`;
  return `${signed}.${sign("sha256", Buffer.from(signed), key).toString("base64url")}`;
}

const server = createServer((request, response) => handle(request, response));

export async function start() {
  await once(server.listen(new URL(API_OIDC_ISSUER).port, "127.0.0.1"), "listening");
}

export function stop() {
  server.close();
  server.closeAllConnections();
}

/** Opens the login page without a session at devart or the provider. */
export async function openLogin(page, path = "/login") {
  await page.goto("/icon.svg");
  await page.evaluate(() => localStorage.clear());
  await page.context().clearCookies();
  await page.goto(path);
}

/**
 * Signs in as `subject`, whose address is SUBJECT@example.org unless `claims` has another.
 * `token` replaces claims of the ID token, and `key` signs it. With `refusal` the provider denies
 * access, and `failingPath` returns 503.
 */
export async function signInAs(page, subject, claims = {}, { path, ...faults } = {}) {
  users.set(subject, { email: `${subject}@example.org`, email_verified: true, ...claims });
  changes = faults;
  await openLogin(page, path);
  await page.getByRole("button", { name: "Continue with SSO" }).click();
  await page.getByLabel("Subject").fill(subject);
  await page.getByRole("button", { name: "Log in" }).click();
}

rotateKey();
await start();
after(stop);
