// With a real gateway in front of the mock provider.

import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { NIGHTLY, signedIn, sql, until } from "./surroundings.mjs";

const { GATEWAY_URL } = process.env;

sql("select devart.add_model('smart', 'mock', input_price => 1, output_price => 4000, max_output_tokens => 128000)");
sql("select devart.set_member_budget(50)");
const page = await signedIn("viewer", "/keys");
const dialog = page.getByRole("dialog");
let secret;

async function statusOf(key, content = "Hi") {
  const headers = { authorization: `Bearer ${key}`, "content-type": "application/json" };
  const body = JSON.stringify({ model: "smart", messages: [{ role: "user", content }] });
  const response = await fetch(`${GATEWAY_URL}/v1/chat/completions`, { method: "POST", headers, body });
  await response.text();
  return response.status;
}

async function takeSecret() {
  const shown = await dialog.getByLabel("Gateway key", { exact: true }).innerText();
  await dialog.getByText(`ANTHROPIC_AUTH_TOKEN=${shown}`).waitFor();
  await dialog.getByRole("button", { name: "I have saved the key" }).click();
  return shown;
}

async function choose(name) {
  await page.getByRole("button", { name: "Actions for laptop" }).click();
  await page.getByRole("menuitem", { name }).click();
}

test("a viewer creates a key, spends the budget, and gets more through the inbox", async () => {
  await page.getByText("$50.00 remaining").waitFor();
  await page.getByText(/are not stored.*every member of this project/).waitFor();
  await page.getByRole("button", { name: "Create key" }).click();
  await dialog.getByLabel("Name").fill("laptop");
  await inspect(page, "keys-form");
  await dialog.getByRole("button", { name: "Create key" }).click();
  await dialog.getByText("ANTHROPIC_AUTH_TOKEN").waitFor();
  await inspect(page, "keys-secret");
  secret = await takeSecret();
  assert.equal(await statusOf(secret, "mock:tokens=12000"), 200);
  assert.equal(await statusOf(secret), 402);

  await page.getByRole("button", { name: "Ask for more" }).click();
  await dialog.getByLabel("Amount").fill("20");
  await dialog.getByLabel("Reason").fill("Release week");
  await dialog.getByRole("button", { name: "Send request" }).click();
  await page.getByText("Your request for $20.00 more is waiting").waitFor();
  await page.getByText("$2.00 remaining").waitFor();
  await inspect(page, "keys-member");

  const admin = await signedIn("admin", "/inbox");
  await admin.getByText("Reason: Release week").waitFor();
  await inspect(admin, "keys-request");
  await admin.getByRole("button", { name: /^Approve/ }).click();
  await until("the request is approved", () => sql("select status from devart.approvals") === "APPROVED");
  assert.equal(await statusOf(secret), 200);
});

test("the owner edits, rotates and revokes the key", NIGHTLY, async () => {
  await choose("Edit key");
  await dialog.getByLabel("Store prompts").click();
  await dialog.getByRole("button", { name: "Save key" }).click();
  await page.getByRole("cell", { name: "Stored", exact: true }).waitFor();

  await choose("Rotate key");
  await dialog.getByRole("button", { name: "Rotate key" }).click();
  const rotated = await takeSecret();
  assert.deepEqual([await statusOf(secret), await statusOf(rotated)], [401, 200]);

  await choose("Revoke key");
  await dialog.getByRole("button", { name: "Revoke key" }).click();
  await page.getByText("No keys yet").waitFor();
  assert.equal(await statusOf(rotated), 401);
});

test("each coding assistant gets a model under the name that it knows", NIGHTLY, async () => {
  for (const [name, upstream] of [["best", "gpt-5.5"], ["gpt-5.5", "gpt-5.5"], ["claude-opus-4-5", "claude-opus-4-5"]]) {
    sql(`select devart.add_model('${name}', 'mock', upstream => '${upstream}', input_price => 1, output_price => 4)`);
  }
  await page.reload();
  await page.getByText(/ENABLE_TOOL_SEARCH=true.*ANTHROPIC_MODEL=claude-opus-4-5/s).waitFor();
  await page.getByRole("tab", { name: "Codex" }).click();
  await page.getByText('model = "gpt-5.5"').waitFor();
  assert.equal(await page.getByText("apply_patch").count(), 0);
  await page.getByRole("combobox", { name: "Model" }).click();
  await page.getByRole("option", { name: "best" }).click();
  await page.getByText(/apply_patch.*under the name gpt-5\.5/).waitFor();
  await inspect(page, "keys-codex");
});
