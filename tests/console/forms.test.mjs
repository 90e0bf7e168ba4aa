// Forms save only what the user meant, and pages do not outlive the facts.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { account, ask, isIn, isLive, signedIn, sql, startRealtime, until, visitor } from "./surroundings.mjs";

await startRealtime();
const page = await signedIn("admin");
const button = (name) => page.getByRole("button", { name, exact: true });
const dialog = (name) => page.getByRole("dialog", { name });
const submit = (name) => page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
const workflow = (name, title) => ({ name, templates: [{ key: "k", title_template: title }] });
const post = async (path, body) => (await ask(page, "POST", path, body)).body;

test("a budget is what was typed or an error, and a new period is announced", async () => {
  sql("insert into devart.budgets (scope, budget_usd, period) values ('project', 500, 'month')");
  await page.goto("/projects");
  await button("Set budget").first().click();
  const limit = page.getByRole("dialog").getByLabel("Budget");
  await limit.fill("20 per month");
  await submit("Set budget");
  await page.getByText("Enter only a number").waitFor();
  await page.getByRole("dialog").getByRole("combobox").click();
  await page.getByRole("option", { name: /week/i }).click();
  await page.getByText("resets the amount spent to $0").waitFor();
  await inspect(page, "forms-budget");
  await limit.clear();
  await limit.pressSequentially("12,50");
  await submit("Set budget");
  await until("it is saved", () => sql("select budget_usd::float8, period from devart.budgets") === "12.5|week");
});

test("an error names the field by its label", async () => {
  await page.goto("/tasks");
  await button("Create task").click();
  await page.getByLabel("Title").fill("Retry a little");
  await button("More settings").click();
  await page.locator("[name=max_retries]").fill("1.5");
  await submit("Create task");
  await page.getByRole("alert").getByText(/^[A-Z][a-z ]+ must be a whole number\.$/).waitFor();
});

test("an empty number of retries is not saved as 0", async () => {
  const task = sql("select id from devart.create_task('Retry often', max_retries => 5)");
  await page.goto(`/tasks/${task}`);
  await page.getByRole("heading", { name: "Retry often" }).waitFor();
  await page.keyboard.press("e");
  await page.getByLabel("Maximum retries").clear();
  await page.keyboard.press("Control+Enter");
  await page.getByRole("alert").getByText("This field is required.").waitFor();
  await page.getByLabel("Maximum retries").fill("0");
  await page.keyboard.press("Control+Enter");
  await until("it is saved", () => sql(`select max_retries from devart.tasks where id = '${task}'`) === "0");
});

test("editing a tool rule's pattern replaces the rule", async () => {
  sql("select devart.set_tool_rule('github/*', 'allow')");
  const rules = () => sql("select pattern, action from devart.tool_rules");
  await page.goto("/tools?tab=servers");
  for (const pattern of ["github/get_*", "github/get_*"]) {
    await page.getByRole("table", { name: "Rules" }).getByRole("button", { name: "Set rule" }).click();
    await page.getByLabel("Pattern").fill(pattern);
    await submit("Set rule");
    await dialog("Set rule").waitFor({ state: "detached" });
    await page.getByRole("table", { name: "Rules" }).getByText(pattern).waitFor();
    assert.equal(rules(), "github/get_*|allow");
  }
});

test("deactivating an agent asks first", async () => {
  const { id } = JSON.parse(sql("select devart.register_agent('mover', '{moving}')"));
  const isDeactivated = () => sql(`select status from devart.agents where id = '${id}'`) === "DEACTIVATED";
  await page.goto(`/agents/${id}`);
  await page.getByRole("main").locator("header").first().getByRole("button", { name: "More" }).click();
  await page.getByRole("menuitem", { name: "Deactivate agent" }).click();
  await dialog("Deactivate “mover”?").getByText("sandboxes are deleted with their files").waitFor();
  assert.equal(isDeactivated(), false);
  await submit("Deactivate agent");
  await until("it is deactivated", isDeactivated);
});

test("Escape closes a confirmation only while nothing is typed in it", async () => {
  await page.goto(`/agents/${JSON.parse(sql("select devart.register_agent('napper', '{napping}')")).id}`);
  const question = dialog("Pause napper");
  await button("Pause agent").click();
  await question.getByLabel("Reason").fill("It loops");
  await page.keyboard.press("Escape");
  assert.equal(await question.getByLabel("Reason").inputValue(), "It loops");
  await submit("Cancel");
  await question.waitFor({ state: "detached" });
  await button("Pause agent").click();
  await question.getByLabel("Reason").press("Escape");
  await question.waitFor({ state: "detached" });
});

test("a dialog returns the focus to what opened it, also through a menu", async () => {
  const hasFocus = (place) => place.and(page.locator(":focus")).waitFor();
  await page.goto("/tasks");
  await button("Create task").click();
  await page.getByLabel("Title").fill("Half written");
  await page.keyboard.press("Escape");
  await button("Keep editing").click();
  await hasFocus(page.getByLabel("Title"));
  await page.keyboard.press("Escape");
  await button("Discard changes").click();
  await hasFocus(button("Create task"));

  await page.goto(`/agents/${JSON.parse(sql("select devart.register_agent('stayer', '{staying}')")).id}`);
  const menu = page.getByRole("main").locator("header").first().getByRole("button", { name: "More" });
  await menu.click();
  await page.getByRole("menuitem", { name: "Deactivate agent" }).click();
  await submit("Cancel");
  await hasFocus(menu);
});

test("a form's error is in view, also that of a field that is folded away", async () => {
  await page.setViewportSize({ width: 1280, height: 500 });
  await page.goto("/tasks");
  await button("Create task").click();
  await page.getByLabel("Title").fill("Refused");
  for (const [field, detail, shown] of [
    ["timeout_seconds", "timeout_seconds is too long", "Timeout seconds is too long."],
    [null, "the project is archived", "The project is archived."],
    ["payload", "payload is too large", "Payload is too large."],
  ]) {
    await page.route("**/api/tasks", (route) => route.fulfill({ status: 400, json: { field, detail } }), { times: 1 });
    await submit("Create task");
    const alert = page.getByRole("alert").filter({ hasText: shown });
    await until(`"${shown}" is in view`, () =>
      alert.evaluate((it) => {
        const { x, y, width, height } = it.getBoundingClientRect();
        return it.contains(document.elementFromPoint(x + width / 2, y + height / 2));
      }),
    );
  }
  await page.setViewportSize({ width: 1440, height: 900 });
});

test("the catalog's list follows the arrow keys", async () => {
  await page.goto("/models");
  await button("Add model").first().click();
  await page.locator("#model-catalog").click();
  await page.getByRole("option").nth(30).waitFor();
  for (const key of ["ArrowDown", "ArrowUp"]) {
    for (let step = 0; step < 30; step += 1) await page.keyboard.press(key);
    const isInView = await page.locator("[role=option][data-highlighted]").evaluate((it) => {
      const { x, y, height } = it.getBoundingClientRect();
      return it.contains(document.elementFromPoint(x + 10, y + height / 2));
    });
    assert.ok(isInView, key);
  }
});

test("a model of the catalog keeps the prices that the form shows at another provider", async () => {
  await page.goto("/models");
  await button("Add model").first().click();
  await page.locator("#model-catalog").click();
  await page.keyboard.type("gpt-4o-mini");
  await page.getByRole("option", { name: /^openai \/ gpt-4o-mini / }).click();
  const shown = await Promise.all(["input_price", "output_price"].map((name) => page.locator(`[name=${name}]`).inputValue()));
  await page.locator("[name=provider]").fill("in_house");
  await submit("Add model");
  const stored = () => sql("select input_price, output_price from devart.model_status where provider = 'in_house'");
  await until("it is added", stored);
  assert.equal(stored(), shown.join("|"));
});

test("a workflow's editor asks before it discards its text or replaces another workflow", async () => {
  await post("/api/workflows", workflow("greet", "First"));
  const newest = () => sql("select max(version) from devart.workflows where name = 'greet'");
  await page.goto("/workflows");
  await button("Create workflow").click();
  const editor = page.getByRole("textbox", { name: "Definition" });
  await editor.fill(JSON.stringify(workflow("greet", "Second")));
  await page.keyboard.press("Escape");
  await button("Keep editing").click();
  await submit("Create workflow");
  const question = dialog("Replace the existing workflow?");
  await question.getByText("newest version, 1").waitFor();
  await inspect(page, "forms-workflow");
  await question.getByRole("button", { name: "Cancel" }).click();
  assert.match(await editor.innerText(), /Second/);
  assert.equal(newest(), "1");
  await submit("Create workflow");
  await button("Replace workflow").click();
  await page.getByRole("complementary").getByRole("button", { name: /^More/ }).click();
  await page.getByRole("menuitem", { name: "Edit as new version" }).click();
  await editor.fill(JSON.stringify(workflow("greet", "Third")));
  await post("/api/workflows", workflow("greet", "By another user"));
  await submit("Save new version");
  await question.getByText("newest version, 3").waitFor();
  await question.getByRole("button", { name: "Cancel" }).click();
  await editor.press("Escape");
  await button("Discard changes").click();
  await editor.waitFor({ state: "detached" });
  assert.equal(newest(), "3");
});

test("installing over an edit and adding a member again ask first", async () => {
  await post("/api/marketplace", { name: "acme/w", version: "1.0.0", type: "WORKFLOW", manifest: workflow("acme/w", "Theirs") });
  await post("/api/workflows", workflow("acme/w", "Ours"));
  await page.goto("/marketplace");
  await page.getByText("acme/w").first().click();
  await button("Install").click();
  await button("Install anyway").click();
  await until("it is installed", () => sql("select version from devart.workflows where item_id is not null") === "2");

  const email = account("supervisor");
  await page.goto("/projects");
  await button("Add member").click();
  await page.getByLabel("Email").fill(email);
  await submit("Add member");
  await dialog("Change the member's role?").getByText("as supervisor").waitFor();
  await button("Change role").click();
  const role = `select r.role from devart.user_roles r join auth.users u on u.id = r.user_id where u.email = '${email}'`;
  await until("the role is changed", () => sql(role) === "viewer");
});

test("a policy's editor and the forms for rules ask before they replace one", async () => {
  const setPolicy = (limit) => sql(`select devart.set_policy('small', '{"tools": ["publish_change"], "require": "args.added_lines < ${limit}", "else": "ask"}')`);
  const decline = (name) => dialog(name).getByRole("button", { name: "Cancel" }).click();
  setPolicy(10);
  await page.goto("/tools?tab=policies&policy=small");
  await page.getByRole("button", { name: /^Edit/ }).first().click();
  await page.getByRole("textbox", { name: "Definition" }).pressSequentially("# Mine\n");
  await page.keyboard.press("Escape");
  await button("Keep editing").click();
  setPolicy(20);
  await submit("Save policy");
  await decline("Replace the newer policy?");
  assert.match(sql("select definition from devart.policies"), /< 20/);

  await post("/api/github/rules", { repository: "acme/shop", workflow: "greet" });
  await page.goto("/settings?tab=github");
  await button("Add rule").first().click();
  await page.getByRole("dialog").getByLabel("Repositories", { exact: true }).fill("acme/shop");
  await page.getByRole("dialog").locator("[name=workflow]").click();
  await page.getByRole("option", { name: "greet" }).click();
  await submit("Add rule");
  await decline("Replace the existing rule?");
});

test("an import asks before it replaces a document, and one without a source is edited", async () => {
  await post("/api/knowledge", { title: "Shop", content: "The shop.", source: "uploads/README.md" });
  const content = (where) => sql(`select content from devart.knowledge_base where ${where}`);
  await page.goto("/knowledge");
  await button("Import files").click();
  await page.locator("input[accept]").setInputFiles({ name: "README.md", mimeType: "text/markdown", buffer: Buffer.from("The bank.") });
  await submit("Import 1 file");
  await dialog("Replace the existing document?").getByText("uploads/README.md").waitFor();
  assert.equal(content("source is not null"), "The shop.");
  await button("Replace document").click();
  await until("it is replaced", () => content("source is not null") === "The bank.");

  const { id } = await post("/api/knowledge", { title: "Note", content: "Old." });
  await page.goto(`/knowledge/${id}`);
  await button("Edit").click();
  await page.getByRole("textbox", { name: "Text" }).fill("New.");
  await submit("Save document");
  await until("it is edited", () => content("source is null") === "New.");
});

test("what another user deletes leaves its page", async () => {
  const document = sql("select id from devart.add_knowledge('Doomed', 'Soon gone.')");
  const schedule = sql("select id from devart.create_schedule('Doomed', 'greet', '0 8 * * *')");
  const task = sql("select id from devart.create_task('Doomed')");
  const pages = [];
  for (const path of [`/knowledge/${document}`, `/schedules/${schedule}`, `/tasks/${task}`]) {
    const shown = await page.context().newPage();
    await shown.goto(path);
    await shown.getByRole("heading", { name: "Doomed" }).waitFor();
    await isLive(shown);
    pages.push(shown);
  }
  sql(`select devart.delete_knowledge('${document}'), devart.delete_schedule('${schedule}'), devart.delete_task('${task}')`);
  for (const shown of pages) {
    await shown.getByText("This item was deleted").waitFor();
    assert.equal(await shown.getByRole("main").getByText("Doomed").count(), 0);
    await shown.close();
  }
});

test("costs count spending without a task, earlier corrections, and only the current period", async () => {
  const service = sql("insert into devart.service_registry (name) values ('model') returning id");
  sql(`select devart.charge_service('${service}', 5);
    select devart.correct_charge(id, 3, 'The invoice') from devart.charges where kind = 'settle'`);
  await page.goto("/costs");
  await page.getByText(/Spent without a task.*\$3\.00/).waitFor();
  await inspect(page, "forms-costs");
  await page.goto("/costs?tab=ledger");
  await button("Correct charge").click();
  await dialog("Correct a charge").getByText("Before corrections").waitFor();
  assert.match(await page.getByRole("dialog").innerText(), /Charged\s+\$3\.00\s+Before corrections\s+\$5\.00/);

  const listed = async () => (await ask(page, "GET", "/api/budgets?scope=project")).body.items[0];
  const before = await listed();
  assert.equal(before.spent_usd, 3);
  sql("update devart.budgets set window_end = clock_timestamp()");
  assert.deepEqual(await listed(), { ...before, spent_usd: 0 });
});

test("a link to reset a password works in another browser", async () => {
  const email = account("viewer");
  const asking = await visitor();
  await asking.goto("/login");
  await asking.getByRole("button", { name: "Forgot password?" }).click();
  await asking.getByLabel("Email").fill(email);
  const [request] = await Promise.all([asking.waitForRequest("**/recover*"), asking.keyboard.press("Enter")]);
  // This API sends no email, so the test makes the link that it would send.
  const token = randomBytes(32);
  sql(`select devart_private.ask_for_recovery(devart_private.user_of('${email}'), sha256('\\x${token.toString("hex")}'),
    nullif('${request.postDataJSON().code_challenge ?? ""}', ''))`);
  const reading = await visitor();
  await reading.goto(`/auth/v1/verify?token=${token.toString("hex")}&${new URL(request.url()).searchParams}`);
  await reading.getByLabel("New password").fill("another long password");
  await reading.keyboard.press("Enter");
  await isIn(reading);
});
