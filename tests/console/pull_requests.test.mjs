import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { inspect } from "./inspection.mjs";
import { API_URL, ask, goTo, signedIn, sql, until } from "./surroundings.mjs";

const ROOT = `${import.meta.dirname}/../..`;
const PAYLOAD = readFileSync(`${ROOT}/dev/demo/src/pull_request.opened.json`, "utf8");
const GUID = "72d3162e-cc78-11e3-81ab-4c9367dc0958";

const quoted = (text) => `'${text.replaceAll("'", "''")}'`;

test("a task shows its pull request, and GitHub is asked to deliver it again", async () => {
  const topics = ["diff", "check", "review", "redelivery"].map((topic) => `github.${topic}`);
  sql(`select devart.set_setting('outbox_topics', ${quoted(JSON.stringify(topics))})`);
  const task = sql(`select devart_private.receive_github_delivery(
    '${GUID}', 'pull_request', ${quoted(PAYLOAD)}) ->> 'task_id'`);
  const file = { path: "README.md", status: "modified", additions: 1, deletions: 0, patch: "@@ -0,0 +1 @@\n+Hello" };
  sql(`select devart_private.store_github_files(
    p ->> 'repository', 2, p ->> 'head_sha', ${quoted(JSON.stringify([file]))}, false, null)
    from devart.task_pull_request('${task}') p`);
  const review = { body: "Who is greeted here?", event: "REQUEST_CHANGES" };
  sql(`select devart.github_feedback(
    null, null, null, null, ${quoted(JSON.stringify(review))}, '${task}')`);

  const page = await signedIn("supervisor", `/tasks/${task}`);
  const pull = page.getByRole("region", { name: "Pull request" });
  const link = pull.getByRole("link", { name: "Codertocat/Hello-World#2" });
  assert.equal(await link.getAttribute("href"), "https://github.com/Codertocat/Hello-World/pull/2");
  // As git and GitHub shorten it.
  await pull.getByText(JSON.parse(PAYLOAD).pull_request.head.sha.slice(0, 7), { exact: true }).waitFor();
  await pull.getByRole("button", { name: "1 changed file" }).click();
  await pull.getByRole("button", { name: "README.md" }).click();
  await pull.getByText("+Hello").waitFor();
  await pull.getByRole("button", { name: "Review: changes requested" }).click();
  await pull.getByText("Who is greeted here?").waitFor();
  await page.getByRole("tab", { name: "Deliveries" }).click();
  const told = page.getByRole("list", { name: "Deliveries" }).getByRole("listitem");
  await told.filter({ hasText: "Review: changes requested" }).getByText("Pending").waitFor();

  await goTo(page, "Overview", "Health");
  await page.getByRole("tab", { name: "GitHub webhooks" }).click();
  await page.getByText("Codertocat/Hello-World#2").waitFor();
  await page.getByRole("button", { name: "Redeliver" }).click();
  await until("GitHub is asked", () => {
    const asked = "select payload ->> 'guid' from devart_private.outbox where topic = 'github.redelivery'";
    return sql(asked) === GUID;
  });
  await page.getByRole("button", { name: "last requested" }).waitFor();
  await page.close();
});

const [parent, tree, blob] = ["a", "b", "c"].map((digit) => digit.repeat(40));
const TESTS = { name: "test", command: "pytest -q" };

/** Plays the bridge until a labeled issue has its first turn. */
function label(number) {
  const topics = ["turn", "checkout", "inspect", "publish"].map((topic) => `github.${topic}`);
  sql(`select devart.set_setting('outbox_topics', ${quoted(JSON.stringify(topics))})`);
  const issue = { number, title: "Greet", html_url: `https://github.com/Codertocat/Hello-World/issues/${number}` };
  const { repository, installation, sender } = JSON.parse(PAYLOAD);
  const event = { action: "labeled", label: { name: "devart" }, issue, repository, installation, sender };
  sql(`select devart_private.receive_github_delivery('${crypto.randomUUID()}', 'issues', ${quoted(JSON.stringify(event))})`);
  sql(`select devart_private.start_issue_turn(payload, 'Greet', 'Please say hello.', null)
    from devart_private.outbox where topic = 'github.turn' order by id desc limit 1`);
}

let agentKey;

/** Another user registers the agent, because its owner cannot approve its proposals. */
async function registerCoder() {
  const page = await signedIn("admin");
  const { body } = await ask(page, "POST", "/api/agents/register", { name: "coder", capabilities: ["coding"] });
  await page.close();
  return body.api_key;
}

/** Plays the bridge and an agent until the next turn's proposal needs approval. Returns the task's id. */
async function propose(changes, proposal) {
  agentKey ??= await registerCoder();
  const post = async (path, body, more) => {
    const headers = { "x-agent-key": agentKey, "content-type": "application/json", ...more };
    const response = await fetch(`${API_URL}/api${path}`, { method: "POST", headers, body: JSON.stringify(body) });
    assert.ok(response.ok, await response.clone().text());
    return response.json();
  };
  const [{ task_id: task, lease_token }] = (await post("/tasks/claim", { max_tasks: 1 })).items;
  const environment = proposal.verification ? quoted(JSON.stringify({ verify: [TESTS] })) : "null";
  sql(`select devart_private.set_turn_commit('${task}', '${parent}', 'main', false, null, false, environment => ${environment})`);
  for (const name of ["patch", "blobs"]) await post(`/tasks/${task}/files?name=proposal.${name}`, name, { "x-lease-token": lease_token });
  const diff = changes.map((it) => ({ mode: "100644", blob, status: "added", additions: 1, deletions: 0, ...it }));
  const files = diff.map(({ path, mode, blob }) => ({ path, mode, blob }));
  const { id } = await post(`/tasks/${task}/proposal`, { lease_token, parent, tree, files, ...proposal });
  sql(`select devart_private.store_proposal_diff('${id}', ${quoted(JSON.stringify(diff))})`);
  return task;
}

/** Asserts that an element can be seen without scrolling. */
async function isOnScreen(place) {
  const isSeen = await place.evaluate((element) => {
    const { x, y, height } = element.getBoundingClientRect();
    return element.contains(document.elementFromPoint(x + 8, y + height / 2));
  });
  assert.ok(isSeen, `${place} is out of view`);
}

test("a proposal can be approved once its diff is shown", async () => {
  const page = await signedIn("supervisor", "/", { viewport: { width: 390, height: 844 } });
  sql("select devart.set_github_rule('Codertocat/*', event => 'work', required_capabilities => '{coding}')");
  const policy = { tools: ["publish_change"], require: "args.added_lines == 0", else: "ask", message: "We are in a freeze." };
  sql(`select devart.set_policy('freeze', ${quoted(JSON.stringify(policy))})`);
  label(7);
  const task = await propose([{ path: "hello.py", patch: "@@ -0,0 +1 @@\n+hello\u202e()\n" }], { body: "It greets." });
  const viewer = new Promise((resolve) => void page.route("**/assets/review-*.js", resolve, { times: 1 }));
  await page.goto(`/inbox?item=${task}`, { waitUntil: "commit" });
  const approve = page.getByRole("button", { name: "Approve and publish" });
  await approve.and(page.locator("[aria-disabled]")).waitFor();
  await page.keyboard.press("Control+Enter");
  await (await viewer).continue();
  await isOnScreen(page.getByText("helloU+202E()"));
  await page.getByRole("button", { name: /Not run.*has no verify/ }).waitFor();
  await page.getByRole("button", { name: "Issue and approval" }).click();
  for (const text of ["helloU+202E()", "with the repository's secrets", "Please say hello.", "It greets.", policy.message]) {
    await page.getByText(text).first().waitFor();
  }
  await inspect(page, "proposal");
  const state = () => sql("select state from devart_private.proposals");
  assert.equal(state(), "pending");
  await approve.click();
  await until("it is approved", () => state() === "publishing");

  sql("select devart_private.keep_proposal_commit(id, repeat('d', 40)) from devart_private.proposals");
  sql(`select devart_private.finish_proposal(id, commit_id, 8, 'https://github.com/Codertocat/Hello-World/pull/8')
    from devart_private.proposals`);
  await page.goto(`/tasks/${task}?task=proposal`);
  await page.getByRole("region", { name: "Issue" }).getByRole("link", { name: "#8" }).waitFor();
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download patch" }).click();
  assert.equal((await download).suggestedFilename(), "proposal.patch");
  await inspect(page, "published-proposal");
  await page.close();
});

test("a proposal is edited, returned with line comments, and approved once it is revised", async () => {
  const page = await signedIn("supervisor", "/inbox");
  const button = (name) => page.getByRole("button", { name });
  const file = (name) => page.getByRole("listitem", { name, exact: true });
  const line = (name) => file("cart.py").getByRole("button", { name: `Comment on ${name}` });
  const column = (name, task) => sql(`select ${name} from devart_private.proposals where task_id = '${task}'`);
  const patch = "@@ -7,2 +7,2 @@\n def total():\n-  return 1\n+  return 2\n";
  const cart = { path: "cart.py", status: "modified", old_mode: "100644", deletions: 1, patch };
  const others = ["test/cart.py", "uv.lock"].map((path) => ({ path, patch: "@@ -0,0 +1 @@\n+pass\n" }));
  const failed = { ...TESTS, stage: "verify", exit_code: 1, seconds: 2, output: "1 failed, 9 passed" };
  label(9);
  const first = await propose([cart, ...others], {
    body: "**All tests pass.** ![chart](/icon.svg) <img src=/icon.svg>\n\n[unused]: unseen",
    commit_message: "Round\n\nTo cents.",
    reply: "It is public API.",
    left_out: ["lib/util.py"],
    verification: { tree, commands: [failed], parent_commands: [failed], repairs: 1, repaired_paths: ["test/cart.py"] },
  });
  await page.goto("/inbox");
  await button(/Greet.*Failed 3 files \+3 −1/).click();
  for (const text of ["Markdown hides part", "Also fails without this change", "To cents.", "It is public API.", "lib/util.py", "return 2"]) {
    await isOnScreen(page.getByText(text));
  }
  assert.equal(await page.locator("article strong").innerText(), "All tests pass.");
  assert.equal(await page.locator("article img").count(), 0);
  assert.equal(await page.getByRole("link", { name: "Activity" }).getAttribute("href"), `/tasks/${first}`);
  await page.locator("article").getByRole("button", { name: /^Failed/ }).first().click();
  await page.getByText(failed.output).waitFor();
  await file("test/cart.py").getByText("Changed by a repair").waitFor();
  await file("uv.lock").getByRole("button", { expanded: false }).waitFor();
  await page.getByRole("navigation", { name: "Files" }).getByText("uv.lock").click();
  await isOnScreen(file("uv.lock").getByText("pass"));

  await button("Split").click();
  await line("line 7").click();
  await line("line 8").click({ modifiers: ["Shift"] });
  const long = "Use Decimal. ".repeat(200).trim();
  await page.keyboard.insertText(long);
  await line("old line 8").click();
  await page.keyboard.type("Was right.");
  await inspect(page, "review");
  for (const path of ["cart.py", "test/cart.py"]) await file(path).getByRole("checkbox").click();
  await page.reload();
  await button(/^Edit$/).click();
  await page.getByLabel("Title").fill("Round to cents");
  await page.getByRole("textbox", { name: "Summary" }).fill("One test fails.");
  await button("Save changes").click();
  await page.getByRole("heading", { name: "Round to cents" }).waitFor();
  await button("Approve and publish").click();
  await page.getByRole("dialog", { name: "Discard 2 comments?" }).getByText("Keep reviewing").click();
  assert.equal(column("state, body", first), "pending|One test fails.");
  await button("Request changes").click();
  await page.getByLabel("What should change?").fill("x".repeat(19_000));
  await page.getByRole("alert").getByText("the limit is 20,000").waitFor();
  await page.getByLabel("What should change?").fill("Almost.");
  await button("Request changes").click();
  await until("it is returned", () => column("state", first) === "returned");

  const revised = "f".repeat(40);
  const second = await propose([{ ...cart, blob: "e".repeat(40) }, ...others], {
    tree: revised,
    verification: { tree: revised, commands: [{ ...failed, exit_code: 0 }], parent_commands: [failed] },
  });
  assert.deepEqual(sql(`select description from devart.tasks where id = '${second}'`).split("\n\n").slice(1), [
    "Almost.",
    '"cart.py", lines 7 to 8:\n```\n7   def total():\n8 +   return 2\n```\n' + long,
    '"cart.py", old line 8:\n```\n8 -   return 1\n```\nWas right.',
  ]);
  await page.goto(`/inbox?item=${second}`);
  await file("cart.py").getByText("Changed since the last proposal").waitFor();
  await page.locator("article").getByRole("button", { name: /^Verified/ }).waitFor();
  for (const text of ["1 of 3 viewed", "lib/util.py"]) await page.getByText(text).waitFor();
  await button(/In answer to Almost/).waitFor();
  await line("line 8").click();
  await page.keyboard.type("Fine.");
  await button(/^Edit$/).click();
  await page.getByLabel("Title").fill("Round totals");
  await button("Save changes").click();
  await page.getByRole("heading", { name: "Round totals" }).waitFor();
  await button("Approve and publish").click();
  await button("Discard and approve").click();
  await until("it is approved", () => column("state, title", second) === "publishing|Round totals");
});
