import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { promisify } from "node:util";

const env = { PATH: process.env.PATH, LC_ALL: "C" };
for (const role of ["AUTHOR", "COMMITTER"]) {
  Object.assign(env, { [`GIT_${role}_NAME`]: "Ada", [`GIT_${role}_EMAIL`]: "ada@example.org" });
}

/** Prints the name, type, mode, target and checksum of everything outside `.git`. */
export const LIST = `find . -mindepth 1 -name .git -prune -o -printf '%p %y %m %l\\n' | sort
  find . -name .git -prune -o -type f -exec cksum {} + | sort`;

export async function sh(cwd, command) {
  return (await promisify(execFile)("sh", ["-ec", command], { cwd, env, encoding: "latin1" })).stdout.trim();
}

export function temporary(test) {
  const path = mkdtempSync(`${tmpdir()}/devart-test-`);
  test.after(() => rmSync(path, { recursive: true }));
  return path;
}

/** Returns a promise with a method that resolves it. */
export function gate() {
  let open;
  return Object.assign(new Promise((resolve) => (open = resolve)), { open });
}
