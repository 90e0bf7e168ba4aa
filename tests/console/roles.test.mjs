import assert from "node:assert/strict";
import { test } from "node:test";
import { account, ask, goTo, signedIn, signedInAs, sql } from "./surroundings.mjs";

/** What only supervisors are offered, by page. */
const controls = {
  Tasks: "Create task",
  Workflows: "Create workflow",
  Agents: "Register agent",
  "Budgets > Services": "Raise budget",
  Overview: "Stop",
};

/** Which of them somebody sees. */
async function offered(page) {
  const seen = [];
  for (const [title, name] of Object.entries(controls)) {
    await goTo(page, ...title.split(" > "));
    // Of all pages, what is listed last.
    await page.getByRole("main").getByText(/nightly/).first().waitFor();
    const button = page.getByRole("button", { name, exact: true });
    if ((await button.count()) > 0) seen.push(name);
  }
  return seen;
}

test("viewers are offered nothing that they may not do, and are refused when they try", async () => {
  sql(`select devart.register_agent('nightly'), devart.create_task('nightly'),
         devart.create_workflow('{"name": "nightly", "templates": [{"key": "a", "title_template": "a"}]}')`);
  const service = sql(
    `insert into devart.service_registry (name, budget_usd) values ('nightly', 1) returning id`,
  );
  sql(`select devart.settle_charge((devart.reserve_charge('${service}', 1) ->> 'hold_id')::uuid, 1)`);
  assert.deepEqual(await offered(await signedIn("supervisor")), Object.values(controls));
  const viewer = await signedIn("viewer");
  assert.deepEqual(await offered(viewer), []);
  await viewer.goto("/tasks?view=table");
  await viewer.getByRole("row", { name: "nightly" }).waitFor();
  assert.equal(await viewer.getByRole("checkbox").count(), 0, "nothing is to be selected");

  for (const [path, body] of [
    ["/api/tasks", { title: "mine" }],
    ["/api/stop", { reason: "I want it" }],
    ["/api/agents/register", { name: "mine", capabilities: [] }],
    [`/api/services/${service}/increase-budget`, { budget_usd: 100 }],
  ]) {
    assert.equal((await ask(viewer, "POST", path, body)).status, 403, path);
  }
  assert.equal(sql("select count(*) from devart.tasks where title = 'mine'"), "0");
});

test("a viewer links and unlinks their own Slack and Telegram accounts", async () => {
  sql("select devart_private.enable_topic('notify.slack')");
  const page = await signedIn("viewer", "/people");
  const button = (name) => page.getByRole("button", { name, exact: true });
  const chats = { Slack: "link_slack_user('T1/U1'", Telegram: "link_telegram(42" };
  for (const [chat, link] of Object.entries(chats)) {
    await button(`Link ${chat}`).click();
    const command = await page.getByText(/link \w{4}-\w{4}-\w{4}/).textContent();
    sql(`select devart_private.${link}, '${command.split(" ").at(-1)}')`);
    await page.getByText(`${chat} linked`).waitFor();
    await button("Done").click();
    await button(`Unlink ${chat}`).click();
    await button(`Link ${chat}`).waitFor();
  }
});

test("a demoted or removed admin's key is listed until it is rotated, also after a reload", async () => {
  const email = account("admin");
  const created = await ask(await signedInAs(email, "/"), "POST", "/api/keys", { name: "shop", application: true });
  assert.equal(created.status, 201);
  const page = await signedIn("admin", `/people/${sql(`select devart_private.user_of('${email}')`)}`);
  const listed = page.getByRole("table", { name: "Keys to rotate" }).getByRole("link", { name: "shop" }).last();
  await page.getByRole("combobox", { name: "Role" }).click();
  await page.getByRole("option", { name: /^Viewer/ }).click();
  await listed.waitFor();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await page.getByRole("button", { name: "Remove user" }).click();
  await page.waitForURL(/\/people$/);
  await page.getByRole("cell", { name: /^deleted user/ }).waitFor();
  await page.reload();
  await listed.waitFor();

  const projects = await signedIn("admin", "/projects");
  const name = projects.getByRole("table", { name: "Keys to rotate" }).getByRole("link", { name: "shop" });
  const members = projects.getByRole("button", { name: "Add member" });
  assert.ok((await name.boundingBox()).y < (await members.boundingBox()).y, "the keys are above the members");
  assert.equal(await name.evaluate((it) => getComputedStyle(it).whiteSpace), "nowrap");

  assert.equal((await ask(page, "POST", `/api/keys/${created.body.id}/rotate`, {})).status, 201);
  const refetched = page.waitForResponse(/keys-to-rotate/);
  await goTo(page, "Overview");
  await page.goBack();
  assert.deepEqual(await (await refetched).json(), { items: [] });
  await listed.waitFor({ state: "detached" });
});

test("an invitation names the roles that its address has in other projects", async () => {
  sql("select devart.create_project('sales')");
  sql("select devart.set_project_member('sales', 'added@example.org', 'admin')");
  const page = await signedIn("admin", "/people");
  await page.getByRole("button", { name: "Invite user" }).first().click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Email").fill("added@example.org");
  await dialog.getByRole("button", { name: "Send invitation" }).click();
  await dialog.getByText("They also become Admin in sales").waitFor();
});
