import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { goTo, signedIn, sql, until } from "./surroundings.mjs";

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
