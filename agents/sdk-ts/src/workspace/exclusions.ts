// The paths that a workspace does not record, such as dependencies and caches.
import { hashOf, lstat, namesIn, native, parentOf, toRaw } from "./disk.js";
import { isInGit } from "./git.js";
import { CACHES, DEFAULT_EXCLUDE } from "./options.js";

/** Package managers install into these, within an excluded folder. */
const PACKAGE_FOLDER = /^(lib|python[\d.]+t?|site-packages|@.+)$/;

/** Only one of these beside it makes a folder named `target` the output of a build. */
const BUILD_FILES = ["Cargo.toml", "pom.xml", "build.sbt", "project.clj", "target/CACHEDIR.TAG"];

export class Exclusions {
  readonly #folders: RegExp;
  readonly #files: RegExp;

  constructor(names = DEFAULT_EXCLUDE) {
    this.#folders = anyName(names);
    // A file that is named `target` is no build output.
    this.#files = anyName(names.filter((it) => !DEFAULT_EXCLUDE.includes(it)));
  }

  /** Returns whether a path, or a folder above it, has an excluded name. */
  mayHave(path: string): boolean {
    return this.#folders.test(path) && !isInGit(path);
  }

  /** Returns whether a path in the folder `root` is excluded. */
  has(root: string, path: string, isFolder: boolean): boolean {
    if (!this.mayHave(path)) return false;
    return this.#files.test(path) || this.#folders.test(withoutSources(root, isFolder ? path : parentOf(path)));
  }

  /** Returns whether an excluded folder is neither a cache nor part of another excluded folder. */
  holdsDependencies(root: string, path: string): boolean {
    return !CACHES.includes(path.slice(path.lastIndexOf("/") + 1)) && !this.has(root, parentOf(path), true);
  }
}

/** Returns a text that changes when a package is installed or removed. It reads only the top levels. */
export function fingerprint(folder: string): string {
  const names = namesIn(folder).filter((it) => !CACHES.includes(it));
  const parts = names.map((name) => {
    const stats = lstat(native(`${folder}/${name}`));
    const hasPackages = stats?.isDirectory() && PACKAGE_FOLDER.test(name);
    return [name, stats?.ino, hasPackages ? fingerprint(`${folder}/${name}`) : stats?.mtimeMs];
  });
  return hashOf(parts.join());
}

/** Removes each name `target` from a path, unless that folder is the output of a build. */
function withoutSources(root: string, folder: string): string {
  return folder.replace(/(?<=^|\/)target(?=\/|$)/g, (name, at: number) =>
    BUILD_FILES.some((it) => lstat(native(`${root}/${folder.slice(0, at)}${it}`))) ? name : "",
  );
}

function anyName(globs: readonly string[]): RegExp {
  const patterns = globs.map((it) =>
    toRaw(it).replace(/[$()+.[\\\]^{|}]/g, "\\$&").replaceAll("?", "[^/]").replaceAll("*", "[^/]*"),
  );
  return new RegExp(`(?:^|/)(?:${patterns.join("|") || "(?!)"})(?:/|$)`);
}
