// Reads the difference between a working tree and its commit. A model's tools can write the folder's
// `.git`, whose configuration and hooks name programs. So git runs in a new git directory here, which
// borrows only the objects and the index.
import { TaskFailed } from "../errors.js";
import { crypto, fs } from "../workspace/node.js";
import { type Baseline, exclude, stagedChanges } from "./baseline.js";
import type { Git } from "./git.js";
import { readContents, removeSetupEdits } from "./setup-edits.js";

const MAX_PATCH_BYTES = 25 * 2 ** 20;
const SUBMODULE = "160000";
const DIFF = ["diff-tree", "--no-renames", "--ignore-submodules=none"];

interface ChangedFile {
  path: string;
  mode: string | null;
  blob: string | null;
}

const permanent = (message: string) => new TaskFailed(message, { retryable: false });

/** Uses the folder's objects unless they lead elsewhere. Returns whether they have the commit. */
async function borrowObjects(git: Git, commit: string): Promise<boolean> {
  const objects = `${git.folder}/.git/objects`;
  const isOwn = fs.existsSync(objects) && fs.realpathSync(objects) === objects;
  if (!isOwn || fs.existsSync(`${objects}/info/alternates`)) return false;
  fs.writeFileSync(`${git.directory}/objects/info/alternates`, objects);
  return git.text("cat-file", "-e", commit).then(() => true, () => false);
}

/** Returns the ignored files that the index has, as after `git add --force`. */
export async function forcedPaths(git: Git): Promise<Uint8Array> {
  const entries = await git.list("ls-files", "--stage", "-z");
  const others = entries.filter((it) => it.startsWith(SUBMODULE)).map((it) => `:(exclude,literal)${it.slice(it.indexOf("\t") + 1)}`);
  return git.run(["ls-files", "--cached", "--ignored", "--exclude-standard", "-z", ".", ...others]);
}

/** Copies these files to the index, even if they are ignored. */
export async function stage(git: Git, paths: Uint8Array): Promise<void> {
  await git.run(["update-index", "--add", "--remove", "-z", "--stdin"], { input: paths });
}

/** Fills a new git directory. */
export async function prepare(git: Git, parent: string, baseline: Baseline): Promise<void> {
  await git.text("init", "--quiet", "--template=");
  if (!(await borrowObjects(git, parent))) await git.fetch(parent);
  exclude(git.directory, baseline.ignored);
}

/** Adds the changes so far to the baseline, except in the paths of an earlier turn's change. */
export async function noteSetup(git: Git, parent: string, baseline: Baseline, carried: Set<string>): Promise<void> {
  await prepare(git, parent, baseline);
  await git.text("read-tree", parent);
  await baseline.ignoreNewFiles(git, carried);
  await writeTree(git, parent, baseline);
  baseline.changes = new Map([...(await stagedChanges(git, parent))].filter(([path]) => !carried.has(path)));
  baseline.contents = await readContents(git, baseline);
  baseline.continues = carried.size > 0;
}

/** Returns the id of the working tree without ignored files and the baseline, or undefined if it is the parent's. */
export async function writeTree(git: Git, parent: string, baseline: Baseline): Promise<string | undefined> {
  const index = `${git.folder}/.git/index`;
  if (fs.existsSync(index) && fs.statSync(index).isFile()) await fs.promises.copyFile(index, `${git.directory}/index`);
  const forced = await forcedPaths(git);
  const staged = await stagedChanges(git, parent);
  await git.text("read-tree", parent);
  const before = await git.text("write-tree");
  const entries = await git.list("ls-files", "--stage", "-z");
  const submodules = entries.filter((it) => it.startsWith(SUBMODULE)).map((it) => it.slice(it.indexOf("\t") + 1));
  for (const path of submodules) {
    const names = await fs.promises.readdir(`${git.folder}/${path}`).catch((): string[] => []);
    if (names.length > 0 && !names.includes(".git")) throw permanent(`a proposal cannot change the submodule ${path}`);
  }
  // `git add` would run `git status` in each submodule, with that submodule's configuration.
  await git.text("update-index", "--assume-unchanged", "--", ...submodules);
  exclude(git.directory, `__pycache__/\n${await baseline.environments(git)}`);
  // git takes a new repository for an ordinary folder if the index has a path in it.
  const own = (await baseline.nested(git)).filter((it) => !isClone(`${git.folder}/${it}`));
  const placeholders = own.map((it) => `100644 ${"1".repeat(40)}\t${it}.devart-placeholder\0`);
  await git.run(["update-index", "-z", "--index-info"], { input: placeholders.join("") });
  const nested = (await baseline.nested(git)).map((it) => `:(exclude,literal)${it}`);
  await git.text("add", "--all", "--", ".", ...nested);
  await stage(git, forced);
  await keepUntouched(git, parent);
  await git.text("update-index", "--no-assume-unchanged", "--", ...submodules);
  await git.text("update-index", "--remove", "--", ...submodules);
  await removeSetupEdits(git, parent, baseline, new Set(staged.keys()));
  const tree = await git.text("write-tree");
  return tree === before ? undefined : tree.trim();
}

function isClone(folder: string): boolean {
  const config = `${folder}.git/config`;
  return !fs.existsSync(config) || !fs.statSync(config).isFile() || fs.readFileSync(config, "utf8").includes("[remote ");
}

/** Undoes the conversion of line endings in files that still have the parent's bytes. */
async function keepUntouched(git: Git, parent: string): Promise<void> {
  const listed = await git.text("diff-index", "--cached", "--diff-filter=M", "-z", parent, "--");
  let input = "";
  for (const [, mode = "", blob = "", path = ""] of listed.matchAll(/:\d+ (\d+) (\w+) \w+ M\0([^\0]+)\0/g)) {
    if (!mode.startsWith("100") || path.includes("\ufffd")) continue;
    const content = await fs.promises.readFile(`${git.folder}/${path}`);
    const digest = crypto.createHash("sha1").update(`blob ${content.length}\0`).update(content).digest("hex");
    if (digest === blob) input += `${mode} ${blob}\t${path}\0`;
  }
  await git.run(["update-index", "-z", "--index-info"], { input });
}

/** Returns the patch, or undefined if it is too large to store. */
export async function readPatch(git: Git, parent: string, tree: string): Promise<Uint8Array | undefined> {
  const file = `${git.directory}/proposal.patch`;
  await git.text(...DIFF, "-p", "--binary", "--full-index", `--output=${file}`, parent, tree, "--");
  return fs.statSync(file).size <= MAX_PATCH_BYTES ? fs.promises.readFile(file) : undefined;
}

export async function changedFiles(git: Git, parent: string, tree: string, maxFiles: number): Promise<ChangedFile[]> {
  const output = await git.run([...DIFF, "-r", "-z", parent, tree, "--"]);
  const entries = new TextDecoder().decode(output).matchAll(/:\d+ (\d+) \w+ (\w+) (\w)\0([^\0]+)\0/g);
  const files = [...entries].map(([, mode = "", blob = "", status, path = ""]) =>
    status === "D" ? { path, mode: null, blob: null } : { path, mode, blob },
  );
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(output);
  } catch {
    throw permanent(`the name "${files.find((it) => it.path.includes("\ufffd"))?.path ?? ""}" is not UTF-8: rename it`);
  }
  checkLimit("files", files.map((it) => [it.path, 1]), maxFiles);
  return files;
}

/** Returns the new contents as `git cat-file --batch` prints them. */
export async function readBlobs(git: Git, files: ChangedFile[], maxBytes: number): Promise<Uint8Array> {
  const paths = new Map(files.filter((it) => it.blob && it.mode !== SUBMODULE).map((it) => [it.blob, it.path]));
  const input = [...paths.keys()].join("\n");
  const sizes = new TextDecoder().decode(await git.run(["cat-file", "--batch-check=%(objectsize)"], { input })).split("\n");
  checkLimit("bytes", [...paths.values()].map((path, at) => [path, Number(sizes[at])]), maxBytes);
  return git.run(["cat-file", "--batch"], { input });
}

function checkLimit(unit: string, amounts: [path: string, amount: number][], limit: number): void {
  const total = amounts.reduce((sum, [, amount]) => sum + amount, 0);
  if (total <= limit) return;
  const folders = new Map<string, number>();
  for (const [path, amount] of amounts) {
    const [folder = ""] = path.split("/");
    folders.set(folder, (folders.get(folder) ?? 0) + amount);
  }
  const largest = [...folders].sort((a, b) => b[1] - a[1]).slice(0, 3).map(([name, amount]) => `${name} (${amount})`);
  throw permanent(
    `the change has ${total} ${unit}, and the limit is ${limit}. Most are in ${largest.join(", ")}. ` +
      "Add generated files to .gitignore, or split the issue",
  );
}
