// What a workspace must know about git. `.git` differs in every clone, so it has rules of its own.
import type { Change } from "./change.js";
import { hasCode, namesIn, native, parentOf, readState, toText } from "./disk.js";
import { childProcess, fs, process } from "./node.js";

export const isInGit = (path: string): boolean => /(^|\/)\.git(\/|$)/.test(path);

export const isObject = (path: string): boolean =>
  /(^|\/)\.git\/(modules\/.+\/)?objects\/([\da-f]{2}|pack|info)(\/|$)/.test(path);

/** Returns whether a replay compares the file before it changes it. */
export const isChecked = (path: string): boolean =>
  !isInGit(path) || /(^|\/)\.git\/(config$|hooks\/)/.test(path);

/** Returns the commit of a repository's HEAD, or an empty string. */
export function headOf(folder: string): Promise<string> {
  return git(folder, "rev-parse", "--quiet", "--verify", "HEAD");
}

const TIED_TO_HEAD = ["index", "reftable/tables.list"];

/** By the path of a `.git/HEAD`, its commits before and after a change of a file that is tied to it. */
export type Bases = Record<string, string[]>;

export function basesOf(changes: Change[], before: Map<string, string>, after: Map<string, string>): Bases {
  const paths = new Set(changes.map((it) => it.path));
  const heads = [...after].filter(([path]) => TIED_TO_HEAD.some((it) => paths.has(`${parentOf(path)}/${it}`)));
  return Object.fromEntries(heads.map(([path, commit]) => [path, [before.get(path) ?? "", commit]]));
}

/** Returns a HEAD that is at neither commit. With the stored index, a commit would revert the difference. */
export async function movedHead(root: string, bases: Bases): Promise<string | undefined> {
  for (const [path, commits] of Object.entries(bases)) {
    if (!commits.includes(await headOf(`${root}/${parentOf(parentOf(path))}`))) return path;
  }
  return undefined;
}

/** Adds the branches that were checked out, which may have moved in a later clone. */
export async function withBranches(root: string, changes: Change[]): Promise<Change[]> {
  const [all, paths] = [[...changes], tablesOf(root, changes)];
  for (const head of changes.filter((it) => it.after?.type === "file" && /(^|\/)\.git\/HEAD$/.test(it.path))) {
    const text = fs.readFileSync(native(`${root}/${head.path}`), "latin1");
    const branch = /^ref: (refs(\/[^./\n][^/\n]*)+)$/m.exec(text)?.[1];
    if (branch) paths.push(`${parentOf(head.path)}/${branch}`);
  }
  for (const path of paths) {
    const state = await readState(`${root}/${path}`);
    if (state && !changes.some((it) => it.path === path)) all.push({ path, before: state, after: state });
  }
  return all;
}

/** Tables of refs have other names in every clone, so a changed list needs all of its tables. */
function tablesOf(root: string, changes: Change[]): string[] {
  return changes
    .filter((it) => it.after && it.path.endsWith("/reftable/tables.list") && isInGit(it.path))
    .flatMap(({ path }) => namesIn(`${root}/${parentOf(path)}`).map((name) => `${parentOf(path)}/${name}`))
    .filter((it) => !it.endsWith(".lock"));
}

/** Returns the tracked files that pass a test, and their folders. Each path starts with `prefix`. */
export async function trackedIn(
  folder: string,
  prefix: string,
  test: (path: string) => boolean,
): Promise<Set<string>> {
  const paths = new Set<string>();
  for (const file of (await git(folder, "ls-files", "-z")).split("\0")) {
    if (!test(prefix + file)) continue;
    for (let path = prefix + file; path && !paths.has(path); path = parentOf(path)) paths.add(path);
  }
  return paths;
}

/** Returns git's output, which is empty in a folder that is not a valid repository. */
function git(folder: string, ...command: string[]): Promise<string> {
  // A repository's own configuration could name a monitor, which git would start.
  const parameters = ["-C", toText(folder), "--git-dir=.git", "-c", "core.fsmonitor=", ...command];
  const options = { env: { PATH: process.env.PATH }, encoding: "latin1", maxBuffer: Infinity } as const;
  return new Promise((resolve, reject) => {
    childProcess.execFile("git", parameters, options, (error, output) => {
      if (!error || typeof error.code === "number") resolve(output);
      else if (hasCode(error, "ENOENT")) reject(new Error("the workspace has a repository: install git"));
      else reject(new Error(`could not run git in the workspace: ${error.message}`));
    });
  });
}
