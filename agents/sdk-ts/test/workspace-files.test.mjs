// Scans, archives and restores. These tests need no API.
import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { it } from "node:test";
import { gunzipSync } from "node:zlib";
import { pack, unpack } from "../dist/workspace/archive.js";
import { Exclusions } from "../dist/workspace/exclusions.js";
import { Folder, newPath } from "../dist/workspace/folder.js";
import { withBranches } from "../dist/workspace/git.js";
import { loadNode } from "../dist/workspace/node.js";
import { Restore } from "../dist/workspace/restore.js";
import { Tree } from "../dist/workspace/tree.js";
import { LIST, sh, temporary } from "./workspace-support.mjs";

loadNode();

async function open(test, command = "", exclude) {
  const folder = await Folder.open(newPath());
  test.after(() => folder.close());
  const exclusions = new Exclusions(exclude);
  const tree = new Tree(folder.root, exclusions, () => folder.now());
  const change = (next) => sh(folder.path, next).then(() => tree.scan());
  await change(command);
  return { ...folder, exclusions, tree, change, archive: `${folder.scratch}/archive` };
}

/** Repeats a change in another folder, or returns the path of a conflict. */
async function copy(scan, source, { root, scratch, exclusions }) {
  await pack(source.root, scan, source.archive, Infinity);
  const { changes } = await unpack(fs.createReadStream(source.archive), scratch);
  const restore = new Restore(root, changes, scratch);
  return (await restore.compare(exclusions)).conflict ?? restore.apply();
}

async function assertRepeats(test, commands) {
  const [source, target] = [await open(test), await open(test)];
  for (const command of commands) {
    assert.equal(await copy(await source.change(command), source, target), undefined, command);
    assert.equal(await sh(target.path, LIST), await sh(source.path, LIST), command);
    const fresh = new Tree(target.root, target.exclusions, () => 0);
    await fresh.scan();
    assert.equal(source.tree.digest(), fresh.digest(), command);
  }
}

const pathsOf = ({ changes }) => changes.map((it) => it.path).filter((it) => !it.includes(".git")).sort();

it("keeps modes, links, deletions and names of any bytes", (t) =>
  assertRepeats(t, [
    "mkdir -p a/b empty; echo 1 >a/b/c; echo 1 >same; ln -s nowhere link; head -c 300000 /dev/urandom >big",
    `odd=$(printf 'x\\377\\ny'); mkdir "$odd"; touch "$odd/é" ${"n".repeat(250)}; ln -s "$odd" ü`,
    "chmod 755 same; chmod 400 a/b/c; chmod 555 a/b",
    "chmod 600 a/b/c; echo 2 >a/b/c",
    "chmod 755 a/b; mv a moved; ln -s moved a; rm link same; mkdir link; touch link/x; ln -s big same",
    "rm a; mkdir -p a/b; echo 3 >a/b/c; rm -r link; touch link",
    "git init -q clone; git -C clone commit -q --allow-empty -m one",
    "rm -rf ./*",
  ]));

it("repeats random edits", (t) => {
  let seed = Number(BigInt(process.env.DEVART_TEST_SEED ?? Date.now()) % 2147483646n) + 1;
  t.diagnostic(`DEVART_TEST_SEED=${seed - 1}`);
  const pick = (...items) => items[(seed = (seed * 48271) % 2147483647) % items.length];
  const path = () => pick("a", "b", "a.b", "a/a", "a/b", "b/a", "a/b/a");
  const edit = () =>
    `${pick(`echo ${seed} >`, "mkdir -p", "rm -rf", "chmod +x", `mv ${path()}`, `ln -s ${path()}`)} ${path()} || true`;
  return assertRepeats(t, Array.from({ length: 30 }, () => [edit(), edit(), edit(), edit()].join("\n")));
});

it("writes archives that tar reads, with each content once and no pipes", async (t) => {
  const { root, path, archive, change } = await open(t);
  const scan = await change("echo 1 | tee a b; mkfifo pipe");
  await pack(root, scan, archive, Infinity);
  assert.deepEqual(pathsOf(scan), ["a", "b"]);
  assert.match(await sh(path, `tar tzf ${archive}`), /^manifest\.json\nblobs\/\w{64}$/);
});

it("refuses an archive that is cut off, and a file that changes after the scan", async (t) => {
  const { root, scratch, archive, change } = await open(t);
  const scan = await change("echo 1 >a");
  await pack(root, scan, archive, Infinity);
  await assert.rejects(unpack([fs.readFileSync(archive).subarray(0, -4)], scratch));
  await change("echo 2 >a");
  await assert.rejects(pack(root, scan, archive, Infinity), /a kept changing/);
});

it("sees an edit that keeps the size and the modification time", async (t) => {
  const { change } = await open(t, "echo 1 >a; touch -d 2020-01-01 a; sleep 0.05");
  assert.deepEqual(pathsOf(await change("echo 2 >a; touch -d 2020-01-01 a")), ["a"]);
});

it("sees an edit within one tick of the clock", async (t) => {
  const [root, { lstatSync }] = [temporary(t), fs];
  const frozen = t.mock.method(fs, "lstatSync", (...given) => Object.assign(lstatSync(...given), { ctimeMs: 1, mtimeMs: 1 }));
  syncBuiltinESMExports();
  const [tree, seen] = [new Tree(root, new Exclusions(), () => 1), []];
  for (const command of ["echo 1 >a", "echo 2 >a; touch b"]) seen.push(await sh(root, command).then(() => tree.scan()));
  frozen.mock.restore();
  syncBuiltinESMExports();
  assert.deepEqual(seen.map(pathsOf), [["a"], ["a", "b"]]);
});

it("excludes dependencies and caches, but no file that git tracks", async (t) => {
  const { change } = await open(t, "git init -q repo; cd repo; mkdir target; touch pom.xml target/kept; git add .");
  const scan = await change(`mkdir -p .venv/lib/python3/site-packages __pycache__; touch target __pycache__/a
    cd repo; mkdir node_modules; touch node_modules/a target/built; echo 1 >target/kept`);
  assert.deepEqual(pathsOf(scan), ["repo/target/kept", "target"]);
  assert.deepEqual(scan.dependencies.sort(), [".venv", "repo/node_modules", "repo/target"]);
  assert.deepEqual(await change("true"), { changes: [], dependencies: [] });
  assert.deepEqual((await change("mkdir .venv/lib/python3/site-packages/x")).dependencies, [".venv"]);
  assert.deepEqual(pathsOf(await change("git -C repo add target/built")), ["repo/target/built"]);
});

it("takes another list of exclusions", async (t) => {
  const { change } = await open(t, "", ["*.log", "dist"]);
  const scan = await change("mkdir -p web/dist dist target; touch pom.xml web/dist/a web/a.log alog");
  assert.deepEqual(pathsOf(scan), ["alog", "pom.xml", "target", "web"]);
});

it("has only the commit of HEAD from .git in the digest", async (t) => {
  const { tree, change } = await open(t, "git init -q; touch a; git add a; git commit -qm one");
  const digest = tree.digest();
  await change("git gc -q; git tag v1; touch a; git status; mkdir node_modules; chmod g+w a");
  assert.equal(tree.digest(), digest);
  await change("git commit -q --amend -m two");
  assert.notEqual(tree.digest(), digest);
});

it("removes a folder with its dependencies, but not with an unknown file", async (t) => {
  const source = await open(t, "mkdir a; touch a/known");
  const scan = await source.change("rm -r a");
  const target = await open(t, "mkdir -p a/node_modules/x; touch a/known a/unknown");
  assert.equal(await copy(scan, source, target), "a/unknown");
  await target.change("rm a/unknown");
  await copy(scan, source, target);
  assert.deepEqual(fs.readdirSync(target.path), []);
});

it("writes nothing outside the folder", async (t) => {
  const outside = temporary(t);
  const before = await sh(outside, `echo 1 >old; ${LIST}`);
  const source = await open(t, "mkdir a .git; echo 1 | tee a/old .git/old hard");
  const target = await open(t, `ln -s ${outside} a; ln -s ${outside} .git; ln ${outside}/old hard`);
  for (const path of ["a/new", ".git/new"]) {
    await assert.rejects(copy(await source.change(`touch ${path}`), source, target), /is not a folder/);
  }
  await copy(await source.change("rm a/old .git/old; echo 2 >hard"), source, target);
  for (const path of [`${outside}/old`, `../${outside.split("/").pop()}/old`]) {
    const changes = [{ path, before: null, after: null }];
    await assert.rejects(copy({ changes, dependencies: [] }, source, target), /damaged/);
  }
  assert.equal(await sh(outside, LIST), before);
});

it("gives the lock to at most one contender, and does not take a link for its folder", async (t) => {
  const path = `${temporary(t)}/${newPath().split("/").pop()}`;
  const winners = (await Promise.allSettled([1, 2, 3].map(() => Folder.open(path)))).flatMap((it) => it.value ?? []);
  assert.ok(winners.length <= 1);
  await (winners[0] ?? (await Folder.open(path))).close();
  fs.symlinkSync(temporary(t), path);
  await assert.rejects(Folder.open(path), /not a folder of this user/);
});

it("names TMPDIR if another worker's path cannot be created", async (t) => {
  const file = `${temporary(t)}/file`;
  fs.writeFileSync(file, "");
  await assert.rejects(Folder.open(`${file}/${newPath().split("/").pop()}`), /same writable TMPDIR/);
});

it("shows bundlers no module of Node.js but async_hooks", () => {
  const files = fs.readdirSync("dist", { recursive: true }).filter((it) => it.endsWith(".js"));
  const code = files.map((it) => fs.readFileSync(`dist/${it}`, "utf8")).join();
  assert.deepEqual(code.match(/(?<=(from |import\()")node:\w+/g), ["node:async_hooks"]);
});

it("excludes only the target of a build", async (t) => {
  const { change } = await open(t, "mkdir -p target src/target b/target; touch pom.xml b/target/CACHEDIR.TAG");
  assert.deepEqual(pathsOf(await change("touch target/a src/target/a b/target/a")), ["src/target/a"]);
});

it("keeps the order of the files' times", async (t) => {
  const [source, target] = [await open(t), await open(t)];
  await copy(await source.change("touch -d 2020-01-01 b; touch -d 2021-01-01 c; touch a"), source, target);
  assert.equal(await sh(target.path, "ls -tr"), "b\nc\na");
});

it("restores a list of reftables with all its tables", async (t) => {
  const add = (name) => `mkdir -p .git/reftable; cd .git/*; echo ${name} | tee -a ${name} tables.list`;
  const [source, target] = [await open(t, add("a")), await open(t, add("b"))];
  const scan = await source.change(add("c"));
  await copy({ ...scan, changes: await withBranches(source.root, scan.changes) }, source, target);
  assert.equal(await sh(target.path, "cd .git/*; xargs cat <tables.list"), "a\nc");
});

it("stores no credential, and keeps the attempt's own", async (t) => {
  const clone = (secret) => `git init -q; git remote add a https://ada:${secret}@example.org/a
    git remote add b https://ghp_0123456789abcdef${secret}@example.org/b
    git config http.https://example.org/.extraHeader 'Authorization: ${secret}'`;
  const [source, target] = [await open(t, clone("secret1")), await open(t, clone("secret2"))];
  await copy(await source.change("git remote add fork https://ada@example.org/c"), source, target);
  assert.ok(!gunzipSync(fs.readFileSync(source.archive)).includes("secret"));
  assert.equal(await sh(target.path, "cat .git/config"), await sh(source.path, "sed s/secret1/secret2/ .git/config"));
  await copy(await source.change("sed -i s/example.org/example.com/ .git/config"), source, target);
  assert.doesNotMatch(await sh(target.path, "cat .git/config"), /secret/);
});
