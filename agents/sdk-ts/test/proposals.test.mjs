// Real git, tasks, files and workspaces. The routes that need GitHub are mocks.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFile, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { test } from "node:test";
import { TaskFailed } from "devart";
import { admin, assertTask, register, setting } from "./support.mjs";

const env = { PATH: process.env.PATH, EMAIL: "ada@example.com", GIT_AUTHOR_NAME: "Ada", GIT_COMMITTER_NAME: "Ada" };
const sh = (cwd, script) => execFileSync("sh", ["-ec", script], { cwd, env, encoding: "utf8", stdio: "pipe" }).trim();

async function repository(t) {
  const origin = mkdtempSync(`${tmpdir()}/devart-origin-`);
  const server = createServer(({ url }, response) => {
    const file = `${origin}/.git/${url.split("/git/")[1].split("?")[0]}`;
    readFile(file, (error, content) => response.writeHead(error ? 404 : 200).end(content));
  }).listen(0, "127.0.0.1");
  t.after(() => server.close(() => rmSync(origin, { recursive: true })));
  await once(server, "listening");
  const apiUrl = `http://127.0.0.1:${server.address().port}`;
  const source = { branch: "devart/issue-1", prompt: "Fix it.", is_turn: true, can_propose: true, max_files: 9, max_bytes: 999 };
  source.generated_files = JSON.parse(readFileSync(new URL("../../../services/repository_file/src/generated.json", import.meta.url)));
  const push = (script) => {
    source.commit = sh(origin, `${script}; git add -A; git commit -qm change; git update-server-info; git rev-parse HEAD`);
  };
  push("git init -q; echo a >a; echo b >b; echo '*.log' >.gitignore");
  const proposals = [];
  const agent = await register({
    apiUrl,
    async fetch(url, init) {
      if (url.endsWith("/checkout")) return Response.json(source);
      if (url.endsWith("/earlier")) return new Response(source.patch.text, { headers: { "Content-Type": "application/octet-stream" } });
      if (!url.endsWith("/proposal")) return fetch(url.replace(apiUrl, setting("DEVART_API_URL")), init);
      proposals.push(JSON.parse(init.body));
      return Response.json({ state: "inspecting", error: null });
    },
  });
  return { ...agent, origin, source, push, proposals };
}

test("a replayed change is proposed without the folder's git configuration", async (t) => {
  const { create, run, push, origin, proposals } = await repository(t);
  push("git init -q lib; git -C lib commit -q --allow-empty -m lib");
  const id = await create();
  let tree;
  const handler = async (task) => {
    const folder = await task.workspace({ setup: (it) => task.checkout(it) });
    assert.equal((await task.checkout(folder)).prompt, "Fix it.");
    const edit = "git rm -q b; git commit -qm own; chmod +x a; ln -s a ü; touch x.log; git add -A; git write-tree";
    tree = await task.step("edit", () => sh(folder, edit), { effect: "idempotent" });
    if (task.attempt === 1) throw new TaskFailed("interrupted", { retryable: false });
    sh(folder, `cp -r ${origin}/lib .; for it in . lib; do git -C $it config core.fsmonitor 'touch ${origin}/ran; false'; done`);
    await task.propose(folder, { body: "Fixed." });
    tree = "the handler went on";
  };
  await run(handler);
  await assertTask(id, { last_error: "interrupted" });
  await admin("POST", `/tasks/${id}/retry`);
  await run(handler);
  assert.deepEqual(proposals[0].files.map((it) => [it.path, it.mode]), [["a", "100755"], ["b", null], ["ü", "120000"]]);
  assert.equal(proposals[0].tree, tree);
  assert.ok(!existsSync(`${origin}/ran`));
});

test("a new title is proposed without a change", async (t) => {
  const { create, run, origin, source, proposals } = await repository(t);
  await create();
  await run(async (task) => {
    const folder = await task.workspace({ setup: (it) => task.checkout(it) });
    await task.propose(folder, { pullRequestTitle: "No pull request" });
    source.pull_request_title = "Old";
    await task.propose(folder, { pullRequestTitle: "Old" });
    await task.propose(folder, { pullRequestTitle: "New", replacesBody: true });
  });
  const sent = proposals.map((it) => [it.tree, it.files, it.replaces_body, it.pull_request_title]);
  assert.deepEqual(sent, [[sh(origin, "git write-tree"), [], true, "New"]]);
});

test("forced files are proposed, from an earlier turn and from an earlier attempt", async (t) => {
  const { create, run, origin, source, proposals } = await repository(t);
  const text = `${sh(origin, "echo 1 >earlier.log; git add -f earlier.log; git diff --cached --full-index")}\n`;
  source.patch = { task_id: "1", file_id: "earlier", text };
  const id = await create();
  const handler = async (task) => {
    const folder = await task.workspace({ setup: (it) => task.checkout(it) });
    await task.step("edit", () => sh(folder, "touch gone.log other.log wanted.log"), { effect: "idempotent" });
    await task.step("add", () => sh(folder, "git add -f gone.log wanted.log"), { effect: "idempotent" });
    await task.step("remove", () => sh(folder, "rm gone.log"), { effect: "idempotent" });
    if (task.attempt === 1) throw new TaskFailed("interrupted", { retryable: false });
    await task.propose(folder);
  };
  await run(handler);
  await admin("POST", `/tasks/${id}/retry`);
  await run(handler);
  assert.deepEqual(proposals[0].files.map((it) => it.path), ["earlier.log", "wanted.log"]);
});

test("a checkout names its conflicts, and without a change the handler goes on", async (t) => {
  const { create, run, push, origin, source } = await repository(t);
  source.patch = { task_id: "1", file_id: "earlier", text: `${sh(origin, "echo mine >a; git diff --full-index")}\n` };
  push("echo theirs >a");
  push("printf 'x\\r\\n' >x.bat; touch -t 202001010000 x.bat");
  push("echo '*.bat text eol=crlf' >.gitattributes");
  const id = await create();
  await run(async (task) => {
    const folder = await task.workspace();
    const { prompt, conflicts } = await task.checkout(folder);
    assert.match(prompt, /must resolve in: a/);
    sh(folder, "grep mine a; echo theirs >a; rm -rf .git");
    await task.propose(folder);
    return conflicts;
  });
  await assertTask(id, { status: "DONE", result: ["a"] });
});

test("a change over the limit fails the task and keeps its patch", async (t) => {
  const { create, run } = await repository(t);
  const id = await create();
  await run(async (task) => {
    const folder = await task.workspace();
    await task.checkout(folder);
    sh(folder, "mkdir out; seq 999 >out/a");
    await task.propose(folder);
  });
  assert.match((await assertTask(id, { status: "FAILED" })).last_error, /3888 bytes.*out \(3888\)/);
  assert.deepEqual((await admin("GET", `/tasks/${id}/files`)).items.map((it) => it.name), ["proposal.patch"]);
});

/** Returns the paths that are proposed after the scripts of a setup and an agent. */
async function proposedAfter({ create, run, proposals }, setup, agent) {
  await create();
  await run(async (task) => {
    const folder = await task.workspace({ setup: (it) => task.checkout(it).then(() => sh(it, setup)) });
    sh(folder, agent);
    await task.propose(folder);
  });
  return proposals[0]?.files.map((it) => it.path);
}

for (const it of JSON.parse(readFileSync(new URL("../../../tests/runner/issues/cases.json", import.meta.url)))) {
  test(it.name, async (t) => {
    const repo = await repository(t);
    sh(repo.origin, "git rm -qr .");
    for (const [path, text] of Object.entries(it.files)) {
      mkdirSync(dirname(`${repo.origin}/${path}`), { recursive: true });
      writeFileSync(`${repo.origin}/${path}`, text);
    }
    repo.push("true");
    assert.deepEqual(await proposedAfter(repo, it.setup, it.agent), it.proposed);
  });
}

test("only the agent's edit of a file of the setup is proposed", async (t) => {
  const repo = await repository(t);
  repo.push("seq 5 >a");
  const setup = "echo password >>a; echo password >b";
  assert.deepEqual(await proposedAfter(repo, setup, "sed -i 1s/1/mine/ a; git commit -qam all"), ["a"]);
  assert.equal(repo.proposals[0].files[0].blob, sh(repo.origin, "sed 1s/1/mine/ a | git hash-object --stdin"));
  const other = await repository(t);
  assert.equal(await proposedAfter(other, setup, "echo mine >>b"), undefined);
  assert.match(other.warnings.join(), /setup and the agent both changed b,/);
});

test("a clone is listed as left out", async (t) => {
  const repo = await repository(t);
  assert.deepEqual(await proposedAfter(repo, "true", "git clone -q . tool; echo mine >a"), ["a"]);
  assert.deepEqual(repo.proposals[0].left_out, ["tool/"]);
});

test("a checkout with a setup has the tags, the base branch and an unpublished change", async (t) => {
  const repo = await repository(t);
  Object.assign(repo.source, { base_ref: "master", base_commit: repo.source.commit });
  repo.push("git tag -am release v1; echo later >b");
  const text = `${sh(repo.origin, "echo mine >a; echo 1 >new; git add -A; git diff --cached --full-index")}\n`;
  repo.source.patch = { task_id: "1", file_id: "earlier", text };
  const agent = "git diff --quiet v1 master; git diff --quiet v1 origin/master";
  assert.deepEqual(await proposedAfter(repo, "touch .env.local", agent), ["a", "new"]);
});
