import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { account, allPages, ask, createTask, goTo, isLive, isLoaded, signedIn, signIn, sql, startRealtime, visitor } from "./surroundings.mjs";

const [lead, finance] = [account("viewer"), account("viewer")];
sql("delete from devart.user_roles where role = 'viewer'");
sql("insert into devart.tasks (title) values ('Plan the merger')");
await startRealtime();
const admin = await signedIn("admin", "/projects");
const member = await visitor();

const switcher = (page) => page.getByRole("button", { name: /^Project: / });

async function submit(name, fields, role) {
  await admin.getByRole("button", { name }).click();
  const form = admin.getByRole("dialog", { name });
  for (const [label, value] of Object.entries(fields)) await form.getByLabel(label).fill(value);
  if (role) {
    await form.getByLabel("Role").click();
    await admin.getByRole("option", { name: role }).click();
  }
  await form.getByRole("button", { name }).click();
  await form.waitFor({ state: "hidden" });
}

test("an admin creates a project, switches to it and adds members", async () => {
  await admin.getByRole("link", { name: "default" }).waitFor();
  assert.equal(await switcher(admin).count(), 0);
  await submit("Create project", { Name: "support", Budget: "500" });
  await admin.getByText("$500.00").waitFor();
  await switcher(admin).click();
  await admin.getByRole("menuitem", { name: "support" }).click();
  await admin.waitForURL("**/p/support/projects");
  await submit("Set budget", { Budget: "600" });
  await admin.getByText("$600.00").waitFor();
  await submit("Add member", { Email: lead }, /^Admin/);
  await submit("Add member", { Email: "new@example.org" });
  await admin.getByText("No email was sent").waitFor();
  await submit("Add billing user", { Email: finance });
  await admin.getByText(finance).waitFor();
  await inspect(admin, "projects");
});

test("a link leads a member into the project, where changes arrive live", async () => {
  await member.goto("/p/support/tasks");
  await signIn(member, lead);
  await isLive(member);
  await createTask(member, "Sort the tickets");
  await member.getByText("Sort the tickets").first().waitFor();
  sql("update devart.tasks set title = title || ' today'");
  await member.getByText("Sort the tickets today").first().waitFor();
  assert.equal(await member.getByText("Plan the merger").count(), 0);
});

test("a project's admin sets the prompt role and cannot administer the installation", async () => {
  await member.goto("/projects");
  await member.waitForURL("**/p/support/projects");
  await member.getByLabel("Prompt role").click();
  await member.getByRole("option", { name: "Supervisor" }).click();
  await member.getByText("Project updated").first().waitFor();
  assert.equal(sql("select prompt_role from devart.projects where name = 'support'"), "supervisor");
  const hidden = /Create project|Set budget|Archive|Add billing user|Grafana|^default$/;
  assert.deepEqual(await member.getByText(hidden).allInnerTexts(), []);
});

test("no page asks for something that a project's admin is refused", async () => {
  const refused = new Set();
  member.on("response", (it) => it.status() >= 400 && refused.add(it.url()));
  for (const { entry, tab } of await allPages(member)) {
    await goTo(member, entry, tab);
    await isLoaded(member);
  }
  assert.deepEqual([...refused], []);
});

test("a removed member's open page says so", async () => {
  await ask(member, "POST", "/api/service-accounts", { name: "reports", role: "viewer", scopes: [] });
  await admin.getByRole("button", { name: `Remove ${lead}` }).click();
  await admin.getByRole("button", { name: "Remove member" }).click();
  await member.getByRole("link", { name: "Go to your projects" }).waitFor();
  await inspect(member, "projects-refused");
});

test("a project is renamed, and deleted while it is empty", async () => {
  sql("select devart.create_project('slaes')");
  await admin.goto("/p/slaes/projects");
  await submit("Rename", { "New name": "sales" });
  await admin.waitForURL("**/p/sales/projects");
  await admin.getByRole("button", { name: "Delete" }).click();
  await admin.getByLabel("to confirm").fill("sales");
  await admin.getByRole("button", { name: "Delete project" }).click();
  await admin.getByText("Settings of default").waitFor();
  assert.equal(sql("select string_agg(name, ' ' order by name) from devart.projects"), "default support");
});

test("an admin adopts the service account of a member who has left", async () => {
  await admin.goto("/p/support/settings?tab=accounts");
  await admin.getByRole("button", { name: "Adopt keys" }).click();
  await admin.getByRole("button", { name: "Adopt account" }).click();
  await admin.getByText("This account has a problem").waitFor({ state: "detached" });
  assert.equal(sql("select devart.service_account_problem(id) is null from devart.service_accounts"), "t");
});

test("a billing user without a role sees costs and budgets only", async () => {
  const page = await visitor();
  await page.goto("/");
  await signIn(page, finance);
  await page.waitForURL("**/costs");
  await isLoaded(page);
  const links = page.getByRole("navigation").getByRole("link");
  assert.equal(await links.count(), 2);
  await links.getByText("Projects").click();
  await page.getByText("$600.00").waitFor();
  await inspect(page, "projects-billing");
});
