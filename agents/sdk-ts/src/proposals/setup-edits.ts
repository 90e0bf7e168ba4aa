// Keeps the setup's edits of tracked files, such as a password, out of a proposal.
import { TaskFailed } from "../errors.js";
import { fs } from "../workspace/node.js";
import { type Baseline, stagedChanges } from "./baseline.js";
import type { Git } from "./git.js";

/** Returns the regular files that the setup has written, except lock files. */
export async function readContents(git: Git, baseline: Baseline): Promise<Map<string, Uint8Array>> {
  const contents = new Map<string, Uint8Array>();
  for (const [path, change] of baseline.changes) {
    const { mode, blob } = parse(change);
    if (isRegular(mode) && !baseline.isLockFile(path)) contents.set(path, await git.run(["cat-file", "blob", blob]));
  }
  return contents;
}

/**
 * Undoes them in the index. A lock file stays if the agent changed it. Staging is enough for a new
 * one, and for one that the setup may have updated for an earlier turn's change.
 */
export async function removeSetupEdits(git: Git, parent: string, baseline: Baseline, staged: Set<string>): Promise<void> {
  let input = "";
  for (const [path, change] of await stagedChanges(git, parent)) {
    const { oldMode, mode, oldBlob, blob, status } = parse(change);
    const [ofSetup, content] = [baseline.changes.get(path), baseline.contents.get(path)];
    if (change === ofSetup) {
      const isWanted = staged.has(path) && (status === "A" || baseline.continues);
      if (!(isWanted && baseline.isLockFile(path))) input += `${oldMode} ${oldBlob}\t${path}\0`;
    } else if (ofSetup && content && isRegular(mode)) {
      const merged = await withoutSetup(git, path, blob, content, oldBlob);
      const isSetupsMode = mode === parse(ofSetup).mode && isRegular(oldMode);
      input += `${isSetupsMode ? oldMode : mode} ${merged}\t${path}\0`;
    }
  }
  await git.run(["update-index", "-z", "--index-info"], { input });
}

/** Returns a blob that has only the agent's edit of a file. */
async function withoutSetup(git: Git, path: string, blob: string, setup: Uint8Array, oldBlob: string): Promise<string> {
  const write = (name: string, content: Uint8Array): string => {
    fs.writeFileSync(`${git.directory}/${name}`, content);
    return `${git.directory}/${name}`;
  };
  let input: Uint8Array;
  try {
    const [agent, old] = [await git.run(["cat-file", "blob", blob]), await git.run(["cat-file", "blob", oldBlob])];
    input = await git.run(["merge-file", "--stdout", write("agent", agent), write("setup", setup), write("parent", old)]);
  } catch {
    throw new TaskFailed(
      `setup and the agent both changed ${path}, and the agent's edit cannot be proposed without ` +
        "setup's. Let setup write a file that the repository does not track",
      { retryable: false },
    );
  }
  return new TextDecoder().decode(await git.run(["hash-object", "-w", "--stdin"], { input })).trim();
}

function parse(change: string): Record<"oldMode" | "mode" | "oldBlob" | "blob" | "status", string> {
  const [oldMode = "", mode = "", oldBlob = "", blob = "", status = ""] = change.split(" ");
  return { oldMode, mode, oldBlob, blob, status };
}

function isRegular(mode: string): boolean {
  return mode.startsWith("100");
}
