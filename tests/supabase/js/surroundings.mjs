// What the tests share: clients of the API under test, the mails that it sent, and its operators'
// tools.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { after } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { createClient } from "@supabase/supabase-js";

export const { API_URL, SITE_URL, GITHUB_PORT } = process.env;
export const PASSWORD = "correct horse battery";

const PATIENCE_MS = 30_000;

// Where the client runs is for the runner to say; the tests are the same.
const chromium = process.env.RUNS_IN === "chromium" ? await import("./chromium.mjs") : undefined;
if (chromium) after(chromium.stop);

/** A client with its storage in memory: a page's, or as any program of Node has it. */
export function client(more = {}) {
  const auth = { flowType: "pkce", persistSession: false, autoRefreshToken: false, ...more };
  if (chromium) return chromium.client(auth);
  return createClient(API_URL, "any key", { auth });
}

/** What `devart` prints. */
export function devart(...command) {
  const env = { ...process.env, DEVART_ROOT: "/tmp", API_PUBLIC_URL: API_URL };
  return execFileSync(process.env.DEVART, command, { env, encoding: "utf8", input: `${PASSWORD}\n` });
}

/** What the database answers to its owner. */
export function sql(text) {
  const options = ["-XqAt", process.env.DATABASE_URL, "-c", text];
  return execFileSync(process.env.PSQL, options, { encoding: "utf8" }).trim();
}

/** A new account with PASSWORD; gives its address. */
export function account(role = "viewer") {
  const email = `${crypto.randomUUID()}@example.org`;
  devart("user", "add", email, "--role", role, "--password-stdin");
  return email;
}

/** Somebody who is signed in. */
export async function signedIn(email = account()) {
  const person = client();
  good(await person.auth.signInWithPassword({ email, password: PASSWORD }));
  return person;
}

/** The data of an answer that must not be an error. */
export function good({ data, error }) {
  if (error) throw error;
  return data;
}

/** The link in the newest mail to an address, once there are so many. */
export async function linkTo(address, count = 1) {
  const started = Date.now();
  for (;;) {
    const mails = readFileSync(process.env.MAILS, "utf8").split(/^To: /m);
    const theirs = mails.filter((mail) => mail.startsWith(`${address}\n`));
    const link = theirs.at(-1)?.match(/^https?:\S+$/m);
    if (theirs.length >= count && link) return link[0];
    if (Date.now() - started > PATIENCE_MS) throw new Error(`no mail ${count} came to ${address}`);
    await pause(50);
  }
}

/** The query with which a browser that opens the link comes to a page. */
export async function follow(link) {
  const answer = await fetch(link, { redirect: "manual" });
  return new URL(answer.headers.get("location")).searchParams;
}

/** What an access token gets at the API itself. */
export async function api(person, path, options = {}) {
  const { session } = good(await person.auth.getSession());
  const headers = {
    authorization: `Bearer ${session.access_token}`,
    "content-type": "application/json",
  };
  const answer = await fetch(`${API_URL}/api/${path}`, { headers, ...options });
  return { status: answer.status, body: await answer.json() };
}
