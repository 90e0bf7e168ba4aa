// What an agent did for an issue, with a real gateway. The test plays the bridge and the agent.

import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { goTo, signedIn, sql, startRealtime } from "./surroundings.mjs";

const json = (value) => `$json$${JSON.stringify(value)}$json$`;
const topics = ["checkout", "inspect", "publish"].map((topic) => `github.${topic}`);

sql(`select devart.set_setting('outbox_topics', ${json(topics)}), devart.set_setting('lease_seconds', '3600'),
  devart.add_model('smart', 'mock', input_price => 300, output_price => 1500),
  devart.set_github_rule('acme/*', event => 'work', required_capabilities => '{}');
  update devart.projects set prompt_role = 'supervisor'`);
const agent = JSON.parse(sql("select devart.register_agent('coder')"));
await startRealtime();

function label(repository, issue_number, title) {
  const event = { id: title, kind: "label", issue: {}, repository, repository_key: repository, issue_number };
  sql(`select devart_private.start_issue_turn(${json(event)}, '${title}', 'See the title.', null)`);
}

label("acme/app", 12, "Totals are off by a cent");
const [task, lease, token] = sql(
  `select task_id, lease_token, devart.gateway_token(task_id, lease_token) from devart.claim_next_task('${agent.id}')`,
).split("|");
const page = await signedIn("supervisor", `/tasks/${task}`, { viewport: { width: 1440, height: 900 } });

async function inspectBothWays(name) {
  for (const [colorScheme, width, height] of [["dark", 390, 844], ["light", 1440, 900]]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    await inspect(page, `${name}-${width}`);
  }
}

/** Adds to the history, as Codex does, and returns the id of the command that the model asks for. */
async function call(input, item) {
  input.push(item);
  const response = await fetch(`${process.env.GATEWAY_URL}/v1/responses`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: JSON.stringify({ model: "smart", input, tools: [{ type: "function", name: "exec_command", parameters: { type: "object" } }] }),
  });
  assert.equal(response.status, 200, await response.clone().text());
  input.push(...(await response.json()).output);
  return input.at(-1).call_id;
}

test("a turn opens on its commands, whose results arrive while it is shown", async () => {
  await page.getByText("Nothing yet.").waitFor();
  const input = [];
  const call_id = await call(input, { role: "user", content: 'Fix the totals.\ncall exec_command {"cmd": "pytest -v"}' });
  const command = page.getByRole("log", { name: "Activity" }).getByRole("listitem").nth(1);
  await command.getByText("pytest -v", { exact: true }).waitFor();
  await command.getByText("The result arrives with the next model call.").waitFor();
  const passed = Array.from({ length: 30 }, (_, n) => `test_totals.py::test_rounding[${n}] PASSED\n`).join("");
  await call(input, { type: "function_call_output", call_id, output: `collected 31 items\n${passed}1 failed, 30 passed` });
  sql("select devart.set_setting('record_model_bodies', 'false')");
  await call(input, { role: "user", content: "Go on." });
  await command.getByText("1 failed, 30 passed").waitFor();
  await page.getByText("settings set record_model_bodies true").waitFor();
  const log = page.getByRole("log", { name: "Activity" });
  const { y, height } = await log.boundingBox();
  assert.ok(y + height <= 900, "the newest activity is on the first screen");
  await log.evaluate((it) => it.scrollTo(0, 0));
  await inspectBothWays("activity");
  await command.getByRole("button", { name: "Show all 32 lines" }).click();
  await command.getByText("collected 31 items").waitFor();
});

test("a returned turn has its summary and the comments, which a viewer does not get", async () => {
  sql(`select devart_private.set_turn_commit('${task}', 'head', 'main', false, null, false);
    select devart.upload_file('proposal.blobs', '', null, '${task}', '${lease}');
    select devart.propose_change('${task}', '${lease}', 'head', repeat('b', 40), '[{"path": "a"}]', null, 'It rounds once.');
    select devart_private.store_proposal_diff(id, '[{"path": "a", "status": "deleted", "additions": 0, "deletions": 1}]')
    from devart_private.proposals;
    select devart.decide_approval(approval_id, 'revise', 'Avoid round(total).') from devart_private.proposals`);
  await page.getByRole("tab", { name: "Conversation" }).click();
  const turns = page.getByRole("list", { name: "Conversation" });
  for (const text of ["Changes requested", "It rounds once.", "Avoid round(total)."]) await turns.getByText(text).waitFor();
  assert.equal(await page.getByText("Cancelled").count(), 0);
  await inspect(page, "returned-turn");
  await page.getByRole("button", { name: "Run again" }).click();
  await page.getByRole("dialog").getByText("The new task cannot publish").waitFor();
  await page.keyboard.press("Escape");

  const viewer = await signedIn("viewer", `/tasks/${task}`);
  await viewer.getByText("Withheld, because it can quote code").waitFor();
  await viewer.getByRole("tab", { name: "Logs" }).click();
  await viewer.getByText("This log can quote a proposal's code").waitFor();
});

test("issues are listed with the merges of each repository", async () => {
  sql(`update devart_private.coding_conversations set pull_number = 14, pull_url = 'https://github.com/acme/app/pull/14';
    select devart_private.set_pull_state(id, 'merged', null) from devart_private.coding_conversations`);
  label("acme/app", 15, "Export invoices as CSV");
  label("acme/website", 3, "The footer hides the last row");
  await goTo(page, "Tasks", "Issues");
  await page.getByRole("table", { name: "Totals by repository" }).getByText("1 (50%)").waitFor();
  await page.getByRole("link", { name: "#14" }).waitFor();
  await inspectBothWays("issues");
  await page.getByRole("link", { name: "acme/app" }).click();
  await page.getByText("The footer hides the last row").waitFor({ state: "detached" });
  await page.getByText("Export invoices as CSV").click();
  await page.getByRole("tab", { name: "Activity", selected: true }).waitFor();
});
