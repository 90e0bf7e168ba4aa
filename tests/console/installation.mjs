// A browser for what is run by hand on an installation, with the login of `. .devart/env`.

import { launch } from "./chromium.mjs";

const { ADMIN_EMAIL, ADMIN_PASSWORD, API_URL } = process.env;

export const browser = await launch();

/** What a browser remembers of who has signed in, for others that have loaded nothing yet. */
const storageState = await signIn();

async function signIn() {
  const context = await browser.newContext({ baseURL: API_URL });
  const page = await context.newPage();
  await page.goto("/");
  await page.getByLabel("Email").fill(ADMIN_EMAIL);
  await page.getByLabel("Password").fill(ADMIN_PASSWORD);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Account" }).waitFor();
  const state = await context.storageState();
  await context.close();
  return state;
}

/** A page of who has signed in, in a browser that has nothing of it yet. */
export async function newPage(options = {}) {
  const context = await browser.newContext({ baseURL: API_URL, storageState, ...options });
  return context.newPage();
}
