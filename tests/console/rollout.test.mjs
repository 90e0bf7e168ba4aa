// A company's rollout, with a real identity provider, the gateway and the openai package.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { promisify } from "node:util";
import { signInAs } from "./identity_provider.mjs";
import { account, ask, isIn, ROOT, sql, visitor } from "./surroundings.mjs";
import { onServer } from "./terminal.mjs";

const { GATEWAY_URL, PYTHON } = process.env;

/** Each call costs $10. Prints the number of successful calls, and the refusal. */
const CLIENT = `
import openai
client = openai.OpenAI()
for calls in range(10):
    try:
        client.chat.completions.create(
            model="smart", max_completion_tokens=1000,
            messages=[{"role": "user", "content": "mock:tokens=1000"}])
    except openai.APIStatusError as error:
        print(calls, error.status_code, error.message)
        break
`;

test("a new user signs in, creates a key, is refused at $50 and appears in the month's CSV", async () => {
  account("admin");
  sql("select devart.add_model('smart', 'mock', input_price => 0, output_price => 10000)");
  const guide = readFileSync(`${ROOT}/docs/operations/sso.md`, "utf8");
  for (const [, command] of guide.matchAll(/^devart ((?:project|budget|group|settings) .*)$/gm)) await onServer(command);

  const page = await visitor();
  await signInAs(page, "ada", { groups: ["support-team"] });
  await page.waitForURL(/\/p\/support/);
  await isIn(page);
  const { body: me } = await ask(page, "GET", "/api/me");
  assert.deepEqual([me.project, me.role, me.installation_role], ["support", "viewer", null]);
  await page.getByRole("navigation").getByRole("link", { name: "Keys" }).click();
  await page.getByText("$50.00 remaining").waitFor();
  await page.getByRole("button", { name: "Create key" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Name").fill("laptop");
  await dialog.getByRole("button", { name: "Create key" }).click();
  const key = await dialog.getByLabel("Gateway key", { exact: true }).innerText();

  const env = { OPENAI_API_KEY: key, OPENAI_BASE_URL: `${GATEWAY_URL}/v1` };
  const { stdout } = await promisify(execFile)(PYTHON, ["-c", CLIENT], { env });
  assert.match(stdout, /^5 402 .*ada@example.org/);

  const month = new Date().toISOString().slice(0, 7);
  const csv = await onServer(`costs --by project,user,key,model --month ${month} --all-projects --csv`);
  assert.match(csv, /^support,[\w-]{36},ada@example.org,[\w-]{36},laptop,smart,5,50\.0+$/m);

  const models = () => fetch(`${GATEWAY_URL}/v1/models`, { headers: { authorization: `Bearer ${key}` } });
  assert.equal((await models()).status, 200);
  await onServer("user suspend ada@example.org");
  assert.equal((await models()).status, 401);
});
