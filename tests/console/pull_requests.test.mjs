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
});

/** Plays the bridge and an agent until a turn's proposal needs approval. Returns the task's id. */
async function propose(page) {
  const topics = ["turn", "checkout", "inspect", "publish"].map((topic) => `github.${topic}`);
  sql(`select devart.set_setting('outbox_topics', ${quoted(JSON.stringify(topics))})`);
  const issue = { number: 7, title: "Greet", html_url: "https://github.com/Codertocat/Hello-World/issues/7" };
  const { repository, installation, sender } = JSON.parse(PAYLOAD);
  const event = { action: "labeled", label: { name: "devart" }, issue, repository, installation, sender };
  sql(`select devart_private.receive_github_delivery('${crypto.randomUUID()}', 'issues', ${quoted(JSON.stringify(event))})`);
  sql(`select devart_private.start_issue_turn(payload, 'Greet', 'Please say hello.', null)
    from devart_private.outbox where topic = 'github.turn'`);
  const { api_key } = (await ask(page, "POST", "/api/agents/register", { name: "coder", capabilities: ["coding"] })).body;
  const post = async (path, body, more) => {
    const headers = { "x-agent-key": api_key, "content-type": "application/json", ...more };
    const response = await fetch(`${API_URL}/api${path}`, { method: "POST", headers, body: JSON.stringify(body) });
    assert.ok(response.ok, await response.clone().text());
    return response.json();
  };
  const [{ task_id: task, lease_token }] = (await post("/tasks/claim", { max_tasks: 1 })).items;
  const [parent, tree, blob] = ["a", "b", "c"].map((digit) => digit.repeat(40));
  sql(`select devart_private.set_turn_commit('${task}', '${parent}', 'main', false, null, false)`);
  for (const name of ["patch", "blobs"]) await post(`/tasks/${task}/files?name=proposal.${name}`, name, { "x-lease-token": lease_token });
  const file = { path: "hello.py", mode: "100644" };
  const { id } = await post(`/tasks/${task}/proposal`, { lease_token, parent, tree, files: [{ ...file, blob }], body: "It greets." });
  const diff = { ...file, status: "added", additions: 1, deletions: 0, patch: "@@ -0,0 +1 @@\n+hello\u202e()\n" };
  sql(`select devart_private.store_proposal_diff('${id}', ${quoted(JSON.stringify([diff]))})`);
  return task;
}

test("a proposal can be approved once its diff is shown", async () => {
  const page = await signedIn("supervisor", "/", { viewport: { width: 390, height: 844 } });
  sql("select devart.set_github_rule('Codertocat/*', event => 'work', required_capabilities => '{coding}')");
  const policy = { tools: ["publish_change"], require: "args.added_lines == 0", else: "ask", message: "We are in a freeze." };
  sql(`select devart.set_policy('freeze', ${quoted(JSON.stringify(policy))})`);
  const task = await propose(await signedIn("admin"));
  const viewer = new Promise((resolve) => void page.route("**/assets/diff-*.js", resolve, { times: 1 }));
  await page.goto(`/inbox?item=${task}`, { waitUntil: "commit" });
  const approve = page.getByRole("button", { name: "Approve and publish" });
  await approve.and(page.locator("[aria-disabled]")).waitFor();
  await page.keyboard.press("a");
  await (await viewer).continue();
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
});
