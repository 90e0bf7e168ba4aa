import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { describe, it } from "node:test";
import { DEFAULT_EXCLUDE, TaskStopped } from "devart";
import OpenAI from "openai";
import { admin, assertTask, decide, eventually, pending, register, start } from "./support.mjs";
import { gate, LIST, sh, temporary } from "./workspace-support.mjs";

/** An agent with a task and a shell. `ran` has the commands that were not replayed. */
async function coder(options, fields) {
  const registered = await register(options);
  const { agent, run } = registered;
  const [taskId, ran] = [await registered.create(fields), []];
  const outside = async (command) => sh(await agent.workspace(), command);
  const live = (command) => (ran.push(command), outside(command));
  /** Runs `body` in two attempts, and returns what it returned in each. */
  async function twice(body, workspace) {
    const results = [];
    const handler = async (task) => {
      await task.workspace(workspace);
      results.push(await body(task));
      await task.requestApproval("continue", { workspace: false });
    };
    await run(handler);
    await approve();
    await run(handler);
    return results;
  }
  async function approve() {
    await assertTask(taskId, { status: "AWAITING_APPROVAL" });
    return decide(taskId, "approve");
  }
  return {
    ...registered,
    ...{ taskId, ran, outside, live, twice, approve },
    shell: agent.tool("shell", live, { effect: "idempotent" }),
    push: agent.tool("push", live, { approval: true }),
    done: (more) => assertTask(taskId, { status: "DONE", retry_count: 0, ...more }),
    failed: async (pattern) => assert.match((await assertTask(taskId, { status: "FAILED" })).last_error, pattern),
    saved: async () => (await admin("GET", `/tasks/${taskId}/workspaces`)).items[0],
    read: async (route) => JSON.stringify(await admin("GET", `/tasks/${taskId}/${route}`)),
  };
}

/** A `fetch` that passes the JSON responses of one route through `change`. */
function changing(route, change) {
  return async (url, init) => {
    const response = await fetch(url, init);
    return url.endsWith(route) && response.ok ? Response.json(change(await response.json())) : response;
  };
}

/** A `fetch` that refuses one route. */
function refusing(route, status, detail) {
  const headers = { "Content-Type": "application/problem+json" };
  return async (url, init) =>
    url.endsWith(route) ? Response.json({ code: "refused", detail }, { status, headers }) : fetch(url, init);
}

const OPTIONS = { concurrency: 4, timeout: 240_000 };

describe("a workspace's record", OPTIONS, () => {
  it("pushes the fixed file after an approval, and does not store the checkout", async () => {
    const { run, outside, shell, push, approve, done, ran, saved, warnings } = await coder();
    const paths = [];
    const handler = async (task) => {
      paths.push(await task.workspace());
      assert.deepEqual(readdirSync(paths[0]), []);
      await outside("echo bug >app; touch old other");
      await shell("echo fixed >app; mv old new");
      return push("cat app");
    };
    await run(handler);
    const files = (await saved()).files.map((it) => `${it.path} ${it.status} ${it.size}`);
    assert.deepEqual(files, ["app modified 6", "new added 0", "old deleted 0"]);
    await approve();
    await run(handler);
    await done({ result: "fixed" });
    assert.deepEqual([ran.length, paths[1], (await saved()).changes.length, warnings], [2, paths[0], 1, []]);
    assert.deepEqual(["", ".lock", ".tmp"].filter((it) => existsSync(paths[0] + it)), []);
  });

  it("repeats the changes of steps, and of calls that throw", async () => {
    const { twice, live, shell, outside, ran } = await coder();
    const results = await twice(async (task) => {
      await task.step("constructor", () => live("echo a >>log"), { effect: "idempotent" });
      await assert.rejects(shell("echo b >>log; false"));
      await assert.rejects(task.step("fails", () => outside("echo c >>log; false"), { effect: "idempotent" }));
      return outside("cat log");
    });
    assert.deepEqual([results, ran.length], [["a\nb\nc", "a\nb\nc"], 2]);
  });

  it("keeps the agent's commits in a new clone", async (t) => {
    const origin = temporary(t);
    await sh(origin, "git init -q; echo 1 >a; echo ignored >.gitignore; git add .; git commit -qm one");
    const { twice, shell, outside, ran } = await coder();
    const [first, second] = await twice(async ({ attempt }) => {
      await outside(`git clone -q ${attempt === 1 ? "" : "--no-local"} ${origin} .`);
      await shell("git checkout -qb target/fix; echo 2 >a; touch ignored; git commit -qam two; git gc -q");
      await shell(`git clone -q ${origin} inner; printf 'x\\r\\n' >inner/a; touch b; git add b; touch .git/x.lock`);
      assert.equal(await outside("find .git -name '*.lock'"), attempt === 1 ? ".git/x.lock" : "");
      return outside(`git fsck; git log; git status -sb; git -C inner status -s; ${LIST}`);
    });
    assert.deepEqual([second, ran.length], [first, 2]);
  });

  for (const [found, outcome] of [["new", "accepts"], ["other", "names"]]) {
    it(`${outcome} a file to be changed that has the ${found} content`, async () => {
      const { twice, live, outside, done, failed } = await coder();
      await twice(async (task) => {
        await outside(`echo ${task.attempt === 1 ? "old" : found} >app`);
        await task.step("edit", () => live("echo new >app"), { effect: "idempotent" }).catch(String);
      });
      await (found === "new" ? done() : failed(/step "edit" cannot be replayed: app is neither/));
    });
  }

  it("runs a call again on other files, but not a step or a tool that opts out", async () => {
    const { agent, twice, live, shell, outside, read } = await coder();
    const blind = agent.tool("blind", live, { effect: "idempotent", workspace: false });
    const [, second] = await twice(async (task) => {
      await outside(`echo ${task.attempt} >version.txt`);
      const show = "cat version.txt";
      return [await shell(show), await task.step("show", () => live(show), { effect: "pure" }), await blind(show)];
    });
    assert.deepEqual(second, ["2", "1", "1"]);
    assert.match(await read("why"), /files differ.*\(version\.txt\)/);
  });

  it("voids an approval that was given for other files", async () => {
    const { taskId, run, outside, push, approve, done, ran } = await coder();
    const handler = (version) => () => outside(`echo ${version} >app.js`).then(() => push("cat app*"));
    await run(handler(1));
    await approve();
    // After an unused approval, a call waits in place.
    const running = run(handler(2));
    assert.match((await pending(taskId)).summary, /app\.js/);
    assert.deepEqual(ran, []);
    await decide(taskId, "approve");
    await running;
    await done({ result: "2" });
  });

  it("asks before it repeats a once call on other files", async () => {
    const { agent, taskId, twice, live, outside, ran } = await coder();
    const send = agent.tool("send", live, { effect: "once" });
    await twice((task) => outside(`echo ${task.attempt} >app`).then(() => send("cat app")));
    await assertTask(taskId, { status: "AWAITING_APPROVAL" });
    assert.equal(ran.length, 1);
  });

  it("drops the changes that the last attempt did not repeat", async () => {
    const { twice, shell, saved, done } = await coder();
    await twice((task) => shell("touch a").then(() => task.attempt === 1 && shell("touch b")));
    await done();
    assert.deepEqual((await saved()).files.map((it) => it.path), ["a"]);
  });
});

describe("turns in a workspace", OPTIONS, () => {
  const append = (word) => `touch log; old=$(cat log); sleep 0.05; echo $old ${word} >log`;

  for (const kind of ["calls", "steps"]) {
    it(`replays parallel ${kind} that arrive in another order`, async () => {
      const { twice, shell, live, outside, ran } = await coder();
      const results = await twice(async (task) => {
        const edit = (it) => (kind === "calls" ? shell(append(it)) : task.step(it, () => live(append(it)), { effect: "idempotent" }));
        await Promise.all([...(task.attempt === 1 ? "abc" : "cba")].map(edit));
        return outside("cat log");
      });
      assert.deepEqual([results, ran.length], [["a b c", "a b c"], 3]);
    });
  }

  it("does not wait for a call that never comes", async () => {
    const { twice, shell, outside } = await coder();
    const results = await twice(async (task) => {
      await Promise.all([...(task.attempt === 1 ? "abc" : "bc")].map((it) => shell(append(it))));
      return outside("cat log");
    });
    assert.deepEqual(results, ["a b c", "b c"]);
  });

  it("gives nested changes to the enclosing call and step", async () => {
    const { agent, twice, shell, live, outside, ran } = await coder();
    const outer = agent.tool("outer", async (name) => {
      await live(append(`${name}1`));
      await Promise.all([shell(append(`${name}2`)), shell(append(`${name}3`))]);
      await live(append(`${name}4`));
    }, { effect: "idempotent" });
    const results = await twice(async (task) => {
      await Promise.all([task.step("step", () => outer("a"), { effect: "idempotent" }), outer("b")]);
      return outside("cat log");
    });
    assert.deepEqual([results, ran.length], [Array(2).fill("a1 a2 a3 a4 b1 b2 b3 b4"), 8]);
  });

  /** Finishes a call that waits while a parallel one edits the same file. */
  async function interleaved(kind) {
    const tools = await coder();
    const { agent, run, shell, push, outside, approve } = tools;
    const handler = (withParallel) => async (task) => {
      await task.workspace();
      const outer = agent.tool("outer", async () => {
        await outside(append("a"));
        await shell(append("b"));
        await (kind === "a wait" ? task.requestApproval("inner") : push("true"));
        await outside(append("d"));
      }, { effect: "idempotent" });
      await Promise.all([outer().catch(String), withParallel && shell(append("c"))]);
      await task.requestApproval("continue");
      return outside("cat log");
    };
    for (let attempt = 1; attempt <= 2; attempt++) await run(handler(true)).then(approve);
    return { ...tools, handler };
  }

  for (const kind of ["a wait", "an approval"]) {
    it(`gives up the turn for ${kind} in a call, also in its replay`, async () => {
      const { run, handler, done, ran } = await interleaved(kind);
      await run(handler(true));
      await done({ result: "a b c d" });
      assert.deepEqual(ran, [...new Set(ran)]);
    });
  }

  it("does not replay a call without the parallel changes that it saw", async () => {
    const { run, handler, failed } = await interleaved("a wait");
    await run(handler(false));
    await failed(/tool outer cannot be replayed: parallel calls changed the workspace/);
  });

  it("lets others work during a wait in place, and then asks about the new files", async () => {
    const { agent, taskId, run, live, shell, done } = await coder();
    const push = agent.tool("push", live, { approval: true, wait: 200 });
    const running = run(async (task) => {
      await task.workspace();
      return (await Promise.all([push("ls"), pending(taskId).then(() => shell("touch late.txt"))]))[0];
    });
    await eventually(async () => (await pending(taskId)).summary.includes("late.txt"));
    await decide(taskId, "approve");
    await running;
    await done({ result: "late.txt", attempt: 1 });
  });
});

describe("a workspace's dependencies", OPTIONS, () => {
  const INSTALL = "echo x >package; mkdir -p node_modules; touch node_modules/x";

  it("runs setup again before the first live call after a replayed installation", async () => {
    const { twice, shell, outside } = await coder();
    const setup = (folder) => sh(folder, "mkdir -p node_modules; cat package >>node_modules/installed || true");
    const [, second] = await twice(async (task) => {
      await shell(INSTALL);
      await shell("true");
      if (task.attempt === 1) return null;
      return [await outside("cat node_modules/*"), await shell("ls node_modules"), await shell("cat node_modules/*")];
    }, { setup });
    assert.deepEqual(second, ["", "installed", "x"]);
  });

  it("names the folder in the log if there is no setup, but not a cache", async () => {
    const { twice, shell, read, saved } = await coder();
    await twice(async (task) => {
      await shell(`${INSTALL}; mkdir __pycache__; touch __pycache__/a a.log`);
      await shell(`echo ${task.attempt}`);
    }, { exclude: [...DEFAULT_EXCLUDE, "*.log"] });
    assert.match(await read("logs"), /changed node_modules, which/);
    assert.deepEqual((await saved()).files.map((it) => it.path), ["package"]);
  });

  it("fails if setup undoes a replayed change", async () => {
    const { twice, shell, outside, failed } = await coder();
    const setup = () => outside("echo original >package");
    await twice((task) => shell(INSTALL).then(() => shell(`echo ${task.attempt}`).catch(String)), { setup });
    await failed(/setup ran again to install dependencies, and changed package/);
  });

  it("does not begin an approved call if setup fails", async () => {
    const { taskId, run, shell, push, approve, ran, read } = await coder();
    const handler = async (task) => {
      await task.workspace({ setup: (folder) => assert.ok(!existsSync(`${folder}/package`), "no registry") });
      await shell(INSTALL);
      await push("true").catch(String);
    };
    await run(handler);
    await approve();
    await run(handler);
    assert.match((await assertTask(taskId, { retry_count: 1 })).last_error, /no registry/);
    assert.deepEqual(ran, [INSTALL]);
    assert.doesNotMatch(await read("steps"), /"once"/);
  });
});

describe("a workspace's folder", OPTIONS, () => {
  it("is locked until its process is killed, without using a retry", async (t) => {
    const { agent, taskId, capability, run, outside, read, done } = await coder();
    const other = await admin("POST", "/agents/register", { name: `${capability}-2`, capabilities: [capability] });
    const hanging = start(t, other.api_key, process.execPath, ["test/workspace-agent.mjs"]);
    const [, path] = await hanging.prints(/hangs in (.+)\./);
    hanging.child.kill("SIGSTOP");
    await admin("PUT", `/agents/${other.id}/activation`, { active: false });
    const { retry_count } = await admin("GET", `/tasks/${taskId}`);
    await run((task) => task.workspace().catch(String));
    assert.match(await read("logs"), /is in use/);
    assert.equal(await sh(path, "cat log"), "first half");
    hanging.child.kill("SIGKILL");
    await hanging.closed;
    await run(async (task) => {
      assert.equal(await task.workspace(), path);
      await agent.tool("first", assert.fail, { effect: "idempotent" })();
      return agent.tool("second", () => outside("echo second >>log; cat log"), { effect: "idempotent" })();
    });
    await done({ result: "first second", retry_count });
  });

  it("stays until a tool that outlives the handler has ended", async () => {
    const { agent, run } = await coder();
    const [started, finish] = [gate(), gate()];
    await run(async (task) => {
      const path = await task.workspace();
      agent.tool("slow", () => (started.open(path), finish), { effect: "idempotent" })().catch(String);
      await started;
    });
    assert.ok(existsSync(await started));
    finish.open();
    await eventually(async () => !existsSync(`${await started}.lock`));
  });

  it("is inherited by a fork, with the changes before the fork's start", async () => {
    const { agent, taskId, run, shell, outside, ran } = await coder();
    const handler = async (task) => {
      const path = await task.workspace();
      await task.step("first", () => shell("echo a >>log"), { effect: "idempotent" });
      await agent.tool("outer", () => shell("echo b >>log"), { effect: "idempotent" })();
      await new OpenAI(await task.gateway()).responses.create({ model: "mock", input: "Go on." });
      await task.step("last", () => outside(`echo ${task.id} >>log`), { effect: "idempotent" });
      return [path, await outside("cat log")];
    };
    await run(handler);
    const { result } = await assertTask(taskId, { status: "DONE" });
    const { id } = await admin("POST", `/tasks/${taskId}/fork`, { from_call: 1 });
    await run(handler);
    await assertTask(id, { status: "DONE", result: [result[0], `a\nb\n${id}`] });
    assert.equal(ran.length, 2);
  });

  it("opens after a step that is already running", async () => {
    const { run, done } = await coder();
    await run((task) => Promise.all([task.step("a", () => task.step("b", Math.random, { effect: "pure" }), { effect: "pure" }), task.workspace()]));
    await done();
  });
});

describe("a workspace's errors, which end the attempt even if they are caught", OPTIONS, () => {
  it("refuses to open inside a tool", async () => {
    const { run, shell, failed } = await coder();
    await run(() => shell("true").catch(String));
    await failed(/cannot be opened in a step or tool/);
  });

  it("refuses a step in setup", async () => {
    const { run, failed } = await coder();
    await run((task) => task.workspace({ setup: () => task.step("a", Math.random, { effect: "pure" }) }).catch(String));
    await failed(/setup may run again/);
  });

  for (const kind of ["tool", "step"]) {
    it(`refuses the replay of a ${kind} before the workspace is open`, async () => {
      const { run, shell, live, approve, failed } = await coder();
      const edit = (task) => (kind === "tool" ? shell("touch a") : task.step("edit", () => live("touch a"), { effect: "idempotent" }));
      await run((task) => task.workspace().then(() => edit(task)).then(() => task.requestApproval("go")));
      await approve();
      await run((task) => edit(task).then(() => task.workspace()).catch(String));
      await failed(/changed the workspace, which \w+ not open/);
    });
  }

  const FULL = {
    SDK: changing("/open", (it) => ({ ...it, room_bytes: 100_000 })),
    API: refusing("/archives", 422, "too large"),
  };
  for (const [finder, fetch] of Object.entries(FULL)) {
    it(`names the largest folders when the ${finder} finds the limit reached`, async () => {
      const { run, shell, failed, ran } = await coder({ fetch });
      await run(async (task) => {
        await task.workspace();
        await shell("mkdir a data; echo >a/a; head -c 1048576 /dev/urandom >data/b").catch(String);
        await shell("true").catch(String);
      });
      await failed(/size limit.* data \(1\.0 MiB\), a /);
      assert.equal(ran.length, 1);
    });
  }

  it("does not empty a recorded path of another form", async (t) => {
    const path = temporary(t);
    await sh(path, "touch kept");
    const { run, failed } = await coder({ fetch: changing("/open", (it) => ({ ...it, path })) });
    await run((task) => task.workspace().catch(String));
    await failed(/was not created by/);
    assert.deepEqual(readdirSync(path), ["kept"]);
  });
});

it("validates the options of a workspace", OPTIONS, async () => {
  const { agent, run, done } = await coder();
  assert.throws(() => agent.tool("a", String, { effect: "idempotent", workspace: "no" }), /workspace must be true or false/);
  await assert.rejects(agent.workspace(), /no current task/);
  await run(async (task) => {
    await assert.rejects(task.workspace({ exclude: "dist" }), /exclude must/);
    await assert.rejects(task.workspace({ setup: 1 }), /setup must/);
    assert.equal(await task.workspace({ exclude: ["a"] }), await task.workspace({ exclude: ["a"] }));
    await assert.rejects(task.workspace({ exclude: ["b"] }), /already open/);
  });
  await done();
});

describe("a workspace whose surroundings change between attempts", OPTIONS, () => {
  /** Returns a setup that clones a repository, which gets a new commit each time. */
  async function moving(t) {
    const origin = temporary(t);
    await sh(origin, "git init -qb main; touch a; git add .; git commit -qm one; git tag base");
    return async (folder) => {
      await sh(folder, `git clone -q ${origin} .`);
      await sh(origin, "echo x >>b; git add .; git commit -qm more");
    };
  }

  it("does not restore an index onto another commit", async (t) => {
    const { twice, live, failed } = await coder();
    await twice((task) => task.step("edit", () => live("echo x >a; git add a"), { effect: "idempotent" }), { setup: await moving(t) });
    await failed(/\.git\/HEAD is neither/);
  });

  it("restores the checkout of a branch that has moved", async (t) => {
    const { twice, outside, shell } = await coder();
    const body = async () => {
      await outside("git checkout -qb fix base");
      await shell("git checkout -q main");
      return outside("git status --short");
    };
    assert.deepEqual(await twice(body, { setup: await moving(t) }), ["", ""]);
  });

  it("does not replay a step from before the workspace", async () => {
    const { twice, failed } = await coder({ fetch: changing("/open", (it) => ({ ...it, unrecorded_steps: ["edit"] })) });
    await twice((task) => task.step("edit", () => 1, { effect: "pure" }));
    await failed(/ran before the task had a workspace/);
  });
});

describe("users' decisions in a workspace", OPTIONS, () => {
  for (const [kind, versions] of [["request", "11"], ["request", "122"], ["step", "11"], ["step", "122"]]) {
    it(`asks about a ${kind} once for each version in ${versions}`, async () => {
      const { run, outside, live, approve, done, ran } = await coder({}, { untrusted: true });
      const handler = async (task) => {
        await outside(`echo ${versions[task.attempt - 1]} >a`);
        if (kind === "step") return task.step("push", () => live("cat a"), { effect: "once" });
        await task.useApproval(await task.requestApproval("push"), "push");
        return live("cat a");
      };
      for (let attempt = 1; attempt < versions.length; attempt++) await run(handler).then(approve);
      assert.deepEqual(ran, []);
      await run(handler);
      await done({ result: versions.at(-1) });
    });
  }

  it("approves a revised change", async () => {
    const { taskId, run, shell, outside, done } = await coder();
    const handler = async (task) => {
      await task.workspace();
      while ((await task.requestApproval("push")).decision === "revise") await shell("printf 1 >>a");
      return outside("cat a");
    };
    for (const decision of ["revise", "approve"]) await run(handler).then(() => decide(taskId, decision));
    await run(handler);
    await done({ result: "1" });
  });

  it("does not use an approval after an edit", async () => {
    const { twice, outside, failed } = await coder();
    await twice(async (task) => {
      const approval = await task.requestApproval("push");
      await outside("touch a");
      await task.useApproval(approval, "push");
    });
    await failed(/with other files/);
  });

  for (const versions of ["111", "112"]) {
    it(`counts a used approval only for its files, with the versions ${versions}`, async () => {
      const { twice, run, outside, approve, done, failed } = await coder();
      const handler = async (task) => {
        await outside(`echo ${versions[task.attempt - 1]} >a`);
        const approval = await task.requestApproval("push");
        if (!approval.consumed_at) await task.useApproval(approval, "push", { completes: true });
      };
      await twice(handler).then(approve);
      await run(handler);
      await (versions === "111" ? done() : failed(/with other files/));
    });
  }

  for (const kind of ["tool", "step"]) {
    it(`warns of lost changes only for a ${kind} that a user confirmed`, async () => {
      const { agent, taskId, run, shell, outside, read, done } = await coder();
      const handler = async (task) => {
        const once = (name, work) =>
          kind === "step" ? task.step(name, work, { effect: "once" }) : agent.tool(name, work, { effect: "once" })();
        await task.workspace();
        await once("finished", () => null);
        await once("killed", async () => {
          await outside("touch a").then(() => shell("ls"));
          throw new TaskStopped("stopped midway");
        });
        return (await shell("ls")) === (await outside("ls"));
      };
      await run(handler);
      await run(handler);
      await admin("POST", `/tasks/${taskId}/steps/${(await pending(taskId)).detail.step}/confirm`, {});
      await run(handler);
      await done({ result: true });
      assert.deepEqual((await read("logs")).match(/(?<=may lack changes of \w+\W+)\w+/g), ["killed"]);
    });
  }

  it("repeats the changes of a failed call that a user confirmed", async () => {
    const confirmed = (it) => (it.verdict === "replay" ? { ...it, result: "null", error: null, extra: null } : it);
    const { agent, twice, live, outside } = await coder({ fetch: changing("/tool-calls", confirmed) });
    const edit = agent.tool("edit", live, { effect: "once" });
    assert.deepEqual(await twice(() => edit("touch a; false").catch(String).then(() => outside("ls"))), ["a", "a"]);
  });

  it("names a credential that an approval's wait has lost", async () => {
    const { twice, shell, outside, read } = await coder();
    const [, url] = await twice(async () => {
      await shell("git init -q; git remote add origin https://ada:secret@example.org");
      await shell("git config user.name Ada");
      return outside("git remote get-url origin");
    });
    assert.equal(url, "https://credential-not-recorded@example.org");
    assert.match(await read("logs"), /config was restored without a credential/);
  });
});
