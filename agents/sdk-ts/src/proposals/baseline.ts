// The files of a checkout that are not the agent's work.
import { fs } from "../workspace/node.js";
import type { Git } from "./git.js";

const GENERATED = ["node_modules", ".venv", "__pycache__", ".pytest_cache"];
const LOCK_FILE = new RegExp(
  String.raw`(^|/)(package-lock\.json|npm-shrinkwrap\.json|pnpm-lock\.yaml|bun\.lockb?|go(\.work)?\.sum` +
    String.raw`|packages\.lock\.json|gradle\.lockfile|Package\.resolved` +
    String.raw`|(yarn|deno|uv|poetry|pdm|pixi|Pipfile|Cargo|Gemfile|composer|mix|pubspec|flake)\.lock)$`,
);

/** It stays in memory, where tools cannot change it. */
export class Baseline {
  /** Git's patterns for dependencies, caches and the new files of the setup. */
  ignored = "";
  /** The setup's other changes, as `stagedChanges` lists them. */
  changes = new Map<string, string>();

  /** Ignores the folders of dependencies and caches, unless the repository tracks them. */
  async ignoreGenerated(git: Git): Promise<void> {
    for (const name of GENERATED) {
      if (!(await git.text("ls-files", `:(glob)**/${name}/**`))) this.#ignore(git, `${name}/\n`);
    }
  }

  /** Ignores each untracked file, except lock files and those of an earlier turn. */
  async ignoreNewFiles(git: Git, carried: Set<string>): Promise<void> {
    this.#ignore(git, await environments(git));
    const paths = await git.list("ls-files", "--others", "--exclude-standard", "-z");
    this.#ignore(git, patternsOf(paths.filter((it) => !carried.has(it) && !LOCK_FILE.test(it))));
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

/** Returns patterns for the virtual environments that the index does not have. */
export async function environments(git: Git): Promise<string> {
  const files = await git.list("ls-files", "--others", "-z", "*/pyvenv.cfg");
  return patternsOf(files.filter((it) => it.endsWith("/pyvenv.cfg")).map((it) => it.replace(/[^/]+$/, "")));
}

/** Returns the old and new modes and blobs of each path that the index changes. */
export async function stagedChanges(git: Git, parent: string): Promise<Map<string, string>> {
  const listed = await git.text("diff-index", "--cached", "-z", parent, "--");
  return new Map([...listed.matchAll(/:([^\0]+)\0([^\0]+)\0/g)].map(([, change = "", path = ""]) => [path, change]));
}

function patternsOf(paths: string[]): string {
  return paths.map((it) => `/${it.replace(/[[*?\\ ]/g, "\\$&").replace(/[\r\n]/g, "?")}\n`).join("");
}
