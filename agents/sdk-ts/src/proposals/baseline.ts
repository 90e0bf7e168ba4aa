// The files of a checkout that are not the agent's work.
import type { Api } from "../schema.js";
import { fs } from "../workspace/node.js";
import type { Git } from "./git.js";

type Rules = Api["GeneratedFiles"];

/** It stays in memory, where tools cannot change it. */
export class Baseline {
  /** Git's patterns for dependencies, caches and the new files of the setup. */
  ignored = "";
  /** The setup's other changes, as `stagedChanges` lists them. */
  changes = new Map<string, string>();
  /** The files of those changes, as the setup left them. */
  contents = new Map<string, Uint8Array>();
  /** Whether the checkout has an earlier turn's change. */
  continues = false;

  constructor(private readonly rules: Rules) {}

  /** Returns whether a package manager writes the file. */
  isLockFile(path: string): boolean {
    return this.rules.lock_files.includes(path.slice(path.lastIndexOf("/") + 1));
  }

  /** Ignores the folders of dependencies and caches, unless the repository tracks them. */
  async ignoreGenerated(git: Git): Promise<void> {
    for (const name of this.rules.folders) {
      if (!(await git.text("ls-files", `:(glob)**/${name}/**`))) this.#ignore(git, `${name}/\n`);
    }
  }

  /** Ignores each untracked file, except lock files and those of an earlier turn. */
  async ignoreNewFiles(git: Git, carried: Set<string>): Promise<void> {
    this.#ignore(git, await this.environments(git));
    const { lock_files, vendored } = this.rules;
    const locks = [...lock_files.map((it) => `:(glob)**/${it}`), ...vendored.map((it) => `:(exclude,glob)**/${it}/**`)];
    const kept = new Set([...carried, ...(await untracked(git, ...locks))]);
    this.#ignore(git, patternsOf((await untracked(git)).filter((it) => !kept.has(it))));
  }

  /** Returns patterns for the virtual environments and caches that the index does not have. */
  async environments(git: Git): Promise<string> {
    let patterns = "";
    for (const { folder, file } of this.rules.markers) {
      const found = await git.list("ls-files", "--others", "-z", `${folder}/${file}`);
      patterns += patternsOf(found.filter((it) => it.endsWith(file)).map((it) => it.slice(0, -file.length)));
    }
    return patterns;
  }

  /** Returns the new repositories, which git would refuse or take for submodules. */
  async nested(git: Git): Promise<string[]> {
    return (await untracked(git)).filter((it) => it.endsWith("/"));
  }

  #ignore(git: Git, patterns: string): void {
    this.ignored += patterns;
    for (const directory of new Set([git.directory, `${git.folder}/.git`])) {
      if (fs.existsSync(`${directory}/`)) exclude(directory, patterns);
    }
  }
}

/** Adds to the patterns that a git directory ignores. */
export function exclude(directory: string, patterns: string): void {
  fs.mkdirSync(`${directory}/info`, { recursive: true });
  fs.writeFileSync(`${directory}/info/exclude`, `\n${patterns}`, { flag: "a" });
}

/** Returns the new files that are not ignored. A nested repository is one, and ends with a slash. */
function untracked(git: Git, ...pathspecs: string[]): Promise<string[]> {
  return git.list("ls-files", "--others", "--exclude-standard", "-z", ...pathspecs);
}

/** Returns the old and new modes and blobs of each path that the index changes. */
export async function stagedChanges(git: Git, parent: string): Promise<Map<string, string>> {
  const listed = await git.text("diff-index", "--cached", "-z", parent, "--");
  return new Map([...listed.matchAll(/:([^\0]+)\0([^\0]+)\0/g)].map(([, change = "", path = ""]) => [path, change]));
}

function patternsOf(paths: string[]): string {
  return paths.map((it) => `/${it.replace(/[[*?\\ ]/g, "\\$&").replace(/[\r\n]/g, "?")}\n`).join("");
}
