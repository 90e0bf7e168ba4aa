// What a workspace must know about git. `.git` differs in every clone, so it has rules of its own.
import { hasCode, parentOf, toText } from "./disk.js";
import { childProcess, process } from "./node.js";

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
