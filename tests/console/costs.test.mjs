import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { account, goTo, NIGHTLY, signedIn, signIn, sql, visitor } from "./surroundings.mjs";

const lead = account("viewer");
sql("delete from devart.user_roles where role = 'viewer'");
const smart = sql("select devart_private.shared_service('smart')");
for (const [project, usd] of Object.entries({ support: 12, sales: 340 })) {
  sql(`select devart.create_project('${project}');
       set devart.project = '${project}';
       insert into devart.budgets (scope, budget_usd, period) values ('project', 500, 'month');
       select devart.charge_service('${smart}', ${usd})`);
}
sql(`select devart.set_project_member('support', '${lead}', 'admin')`);
const admin = await signedIn("admin", "/costs?tab=report");
const member = await visitor();

test("an admin of the installation reads and exports the costs of all projects", async () => {
  await admin.getByRole("row", { name: /sales.*\$340\.00/ }).waitFor();
  await admin.getByRole("combobox").filter({ hasText: "Project" }).click();
  await admin.getByRole("option", { name: "Model" }).click();
  await admin.getByRole("row", { name: /support.*smart.*\$12\.00/ }).waitFor();
  await inspect(admin, "costs-report");
  const download = admin.waitForEvent("download");
  await admin.getByRole("button", { name: "Export" }).click();
  await admin.getByRole("menuitem", { name: "Report by model, for all projects" }).click();
  assert.equal(
    await readFile(await (await download).path(), "utf8"),
    "\uFEFFproject,model,calls,spent_usd\r\nsales,smart,1,340.000000\r\nsupport,smart,1,12.000000\r\n",
  );
});

test("the other exports also tell Excel that they are UTF-8", async () => {
  await admin.goto("/p/support/costs");
  for (const position of [0, 1]) {
    const download = admin.waitForEvent("download");
    await admin.getByRole("button", { name: "Export CSV" }).click();
    await admin.getByRole("menuitem").nth(position).click();
    assert.match(await readFile(await (await download).path(), "utf8"), /^\uFEFF\w+,/);
  }
});

test("the ledger's export has the rows that its filter shows", async () => {
  const search = sql("select devart_private.shared_service('search')");
  sql(`set devart.project = 'support'; select devart.charge_service('${search}', 0.5)`);
  async function exported(filter) {
    await admin.goto(`/p/support/costs?tab=ledger${filter}`);
    const download = admin.waitForEvent("download");
    await admin.getByRole("button", { name: "Export CSV" }).click();
    await admin.getByRole("menuitem").nth(1).click();
    const text = await readFile(await (await download).path(), "utf8");
    return ["12.000000", "0.500000"].map((usd) => text.includes(usd));
  }
  assert.deepEqual(await exported(`&service_id=${smart}`), [true, false]);
  assert.deepEqual(await exported(""), [true, true]);
});

test("the page names its project, and a failed export saves no file", NIGHTLY, async () => {
  await admin.getByText("Covers only the project support.").waitFor();
  const body = "id\r\n1\r\nERROR: This export is incomplete. Try again.\r\n";
  await admin.route("**/api/charges/csv?*", (route) => route.fulfill({ body }));
  await admin.getByRole("button", { name: "Export CSV" }).click();
  await admin.getByRole("menuitem", { name: "Ledger" }).click();
  await admin.getByText("no file was saved").first().waitFor();
});

test("the audit log shows and exports all projects, with names", NIGHTLY, async () => {
  await admin.goto("/audit");
  await admin.getByText("Covers only the project default.").waitFor();
  await admin.getByLabel("All projects").click();
  const entry = admin.getByText("Added budget for project sales");
  await entry.waitFor();
  await inspect(admin, "audit-all-projects");
  const download = admin.waitForEvent("download");
  await admin.getByRole("button", { name: "Export CSV" }).click();
  const file = await readFile(await (await download).path(), "utf8");
  assert.ok(file.includes(`Added member ${lead},role admin`), file);
  await entry.click();
  await admin.getByRole("definition").getByText("$500.00").waitFor();
  await inspect(admin, "audit-entry");
});

test("a project's admin sees its own spending and sets the default per member", NIGHTLY, async () => {
  await member.goto("/p/support/services");
  await signIn(member, lead);
  await member.getByRole("article").getByText("$12.00").waitFor();
  await inspect(member, "costs-shared");
  await goTo(member, "Budgets");
  await member.getByRole("button", { name: "Set default" }).click();
  const form = member.getByRole("dialog");
  await form.getByText("Agents that a member registered are not covered").waitFor();
  await form.getByLabel("Limit").fill("50");
  await form.getByRole("button", { name: "Set default" }).click();
  await member.getByText("Default per member: $50.00 per month").waitFor();
  await inspect(member, "costs-budgets");
});

test("a service that is limited to another project leaves the member's page", NIGHTLY, async () => {
  await admin.goto("/services");
  await admin.getByRole("button", { name: "Actions for smart" }).click();
  await admin.getByRole("menuitem", { name: "Share service" }).click();
  const form = admin.getByRole("dialog");
  await form.getByLabel("All projects").click();
  await form.getByLabel("sales").click();
  await inspect(admin, "costs-share");
  await form.getByRole("button", { name: "Share service" }).click();
  await form.waitFor({ state: "hidden" });
  await member.goto("/p/support/services");
  await member.getByRole("article").getByText("search").waitFor();
  assert.equal(await member.getByRole("article").count(), 1);
});
