// The console for users who have no role in `default`. The team "sales" only uses gateway keys.

import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { mainPath } from "./main_path.mjs";
import { account, ask, entries, goTo, member, signedInAs, sql, startRealtime } from "./surroundings.mjs";

sql(`select devart.create_project('support'), devart.create_project('sales');
  select devart.add_model('smart', 'mock', input_price => 1, output_price => 4, budget_usd => 20, period => 'day');
  select devart.remove_model(devart.add_model('retired', 'mock', input_price => 1, output_price => 4));
  set devart.project = 'sales';
  select devart.set_member_budget(50);
  insert into devart.budgets (scope, budget_usd, period) values ('project', 500, 'month')`);
await startRealtime();
const [owner, ada] = [account("admin"), account("viewer")];
sql("delete from devart.user_roles where role = 'viewer'");
const viewer = await signedInAs(ada, "/tasks");
const { page: lead, watcher, made } = await mainPath("support", account("admin", "support"));

test("a link to the inbox opens its own request, or none", async () => {
  await watcher.close();
  await made("/api/tasks", { title: "Refund the order", needs_approval: true });
  await goTo(lead, "Inbox");
  await lead.getByRole("article", { name: "Refund the order" }).waitFor();
  // The inbox's cached list lacks the second request.
  await goTo(lead, "Tasks");
  const { id } = await made("/api/tasks", { title: "Close the account", needs_approval: true });
  assert.equal(new URL(lead.url()).search, "");
  await lead.getByRole("link", { name: "Close the account" }).click();
  await lead.getByRole("link", { name: "Review in the inbox" }).click();
  await lead.getByRole("article", { name: "Close the account" }).waitFor();
  await lead.goto(`/p/support/inbox?item=${id}`);
  await lead.getByRole("article", { name: "Close the account" }).waitFor();
  await ask(lead, "POST", `/api/tasks/${id}/cancel`, {});
  await lead.reload();
  await lead.getByText("This item is not in your inbox").waitFor();
  assert.equal(await lead.getByRole("article").count(), 0);
});

test("a user without a role is told whom to ask, unless anyone can sign up", async () => {
  await viewer.getByRole("link", { name: owner }).waitFor();
  assert.equal(await viewer.getByRole("navigation").count(), 0);
  await inspect(viewer, "team-no-role");
  sql("select devart.set_setting('sign_up_open', 'true')");
  assert.equal((await ask(viewer, "GET", "/api/me")).body.admins_to_ask, undefined);
  sql(`select devart.set_project_member('sales', '${ada}', 'viewer')`);
  await viewer.waitForURL("**/p/sales/tasks");
});

test("a viewer sees the budgets that apply, and only useful pages and commands", async () => {
  await viewer.getByText("No tasks yet").waitFor();
  assert.equal(await viewer.locator("pre").count(), 0);
  await goTo(viewer, "Overview");
  await viewer.getByRole("group", { name: "Project budget" }).getByText("$500.00 left").waitFor();
  await viewer.getByRole("group", { name: "Your budget" }).getByText("$50.00 left").waitFor();
  assert.deepEqual(await entries(viewer).allInnerTexts(), ["Overview", "Models", "Tools", "Keys", "Budgets", "Costs"]);
  await inspect(viewer, "team-overview");
  await goTo(viewer, "Models");
  await viewer.getByRole("columnheader", { name: "Spent by this project" }).waitFor();
  assert.doesNotMatch(await viewer.getByRole("main").innerHTML(), /no limit/i);
  await goTo(viewer, "Budgets", "Services");
  await viewer.getByText("shared budget not shown").waitFor();
  assert.equal(await viewer.getByText("retired").count(), 0);
  await viewer.getByRole("button", { name: "Show 1 removed or disabled" }).click();
  await viewer.getByText("retired").waitFor();
  await goTo(viewer, "Keys");
  await viewer.getByText("devart --project sales key create laptop", { exact: true }).waitFor();
  await viewer.getByText("devart login http").waitFor();
});

test("a supervisor sees who asks for more, and approves another amount", async () => {
  const request = () => ask(viewer, "POST", "/api/keys/allowance/requests", { amount_usd: 20 });
  await request();
  const supervisor = await member("sales", "supervisor", "/inbox");
  await supervisor.getByRole("definition").getByText(ada).waitFor();
  await supervisor.getByRole("button", { name: "Change amount" }).click();
  await supervisor.getByLabel("Amount to approve").fill("35");
  await inspect(supervisor, "team-request");
  await supervisor.getByRole("button", { name: "Approve $35.00" }).click();
  await supervisor.getByText("Your inbox is empty").waitFor();
  assert.equal((await ask(viewer, "GET", "/api/keys/allowance")).body.budget_usd, 85);

  // A second approver reads the member's amount, so the first can only lower it.
  sql("select devart.set_setting('approval_quorum', '2')");
  await request();
  const id = sql("select id from devart.approvals where subject = 'allowance' and status = 'PENDING'");
  for (const [amount_usd, field] of [[21, "amount_usd"], [0, "amount_usd"], [5, undefined]]) {
    const { body } = await ask(supervisor, "POST", `/api/approvals/${id}/decision`, { decision: "approve", amount_usd });
    assert.equal(body.field, field);
  }
  const { body } = await ask(viewer, "GET", "/api/keys/allowance");
  assert.deepEqual([body.budget_usd, body.requested_usd], [85, 5]);
});

test("an admin sees each user's projects, and a project's admin only that project", async () => {
  await ask(viewer, "POST", "/api/keys", { name: "laptop" });
  sql(`select devart.set_project_member('support', '${ada}', 'supervisor')`);
  const admin = await signedInAs(owner, "/people", { viewport: { width: 1360, height: 720 } });
  await admin.getByRole("row", { name: /Viewer in sales, Supervisor in support 1 / }).waitFor();
  await admin.getByRole("row", { name: /Admin in support 0 \$0\.75/ }).waitFor();
  assert.ok((await entries(admin).count()) <= 11);
  assert.ok(await admin.locator("nav ul").evaluate((it) => it.scrollHeight <= it.clientHeight));
  await inspect(admin, "team-users");
  const { body } = await ask(lead, "GET", "/api/users?with_projects=true");
  const { projects } = body.items.find(({ email }) => email === ada);
  assert.deepEqual(projects, [{ project: "support", role: "supervisor", keys: 0, spent_usd: 0 }]);
});
