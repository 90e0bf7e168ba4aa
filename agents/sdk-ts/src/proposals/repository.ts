// Checks out a task's repository, and proposes a change to it.
import { currentContext } from "../context.js";
import { StepRefused, TaskFailed, TaskStopped } from "../errors.js";
import type { Lease } from "../lease.js";
import { sleep } from "../runtime.js";
import type { Api } from "../schema.js";
import { fs, loadNode, os } from "../workspace/node.js";
import { Baseline, stagedChanges } from "./baseline.js";
import { changedFiles, forcedPaths, noteSetup, prepare, readBlobs, readPatch, stage, writeTree } from "./change.js";
import { Git } from "./git.js";

/** The result of `task.checkout`, which is the same in every attempt. */
export interface Checkout {
  /**
   * The issue, its earlier turns, this turn's message, and the state of an earlier turn's unpublished
   * change. For a review, the task's message.
   */
  prompt: string;
  commit: string;
  /** The files to which that unpublished change did not apply cleanly. */
  conflicts: string[];
}

export interface ProposalOptions {
  /** Of the commit and a new pull request, up to 200 characters. */
  title?: string;
  /** The summary for the approver and the pull request. */
  body?: string;
  /**
   * Whether `body` replaces the summary of an earlier turn's unpublished change. By default, it is
   * appended if the files have changed.
   */
  replacesBody?: boolean;
  /** Of the pull request, new or existing. A new title for an existing one is proposed even if no file has changed. */
  pullRequestTitle?: string;
}

const COMMIT_MS = 20_000;
const EARLIER_PATCH = ".git/earlier.patch";

export class Repository {
  readonly #checkouts = new Map<string, { result: Checkout; baseline: Baseline }>();

  constructor(
    private readonly lease: Lease,
    private readonly task: { message: string; writeFile(name: string, content: Uint8Array): Promise<unknown> },
  ) {}

  async checkout(folder: string): Promise<Checkout> {
    loadNode();
    fs.mkdirSync(folder, { recursive: true });
    const root = fs.realpathSync(folder);
    const known = this.#checkouts.get(root);
    if (known) return known.result;
    this.#checkInHandler("checkout");
    if (fs.readdirSync(root).length > 0) this.#refuse(`checkout() needs an empty folder, and ${root} has files`);
    const { commit, branch, prompt, patch, is_turn, base_ref, base_commit, generated_files } = await this.#source();
    const git = new Git(this.lease, root, `${root}/.git`);
    // git refuses to fetch into the current branch, so that must not be the base branch.
    await git.text("init", "--quiet", "--template=", "--initial-branch=devart-unborn");
    await git.text("config", "user.name", "devart");
    await git.text("config", "user.email", "devart@localhost");
    const base = base_ref && base_commit ? ["heads", "remotes/origin"].map((it) => `${base_commit}:refs/${it}/${base_ref}`) : [];
    await git.fetch(commit, "refs/tags/*:refs/tags/*", ...base);
    await git.text("checkout", "--quiet", ...(branch ? ["-B", branch] : ["--detach"]), commit);
    const result: Checkout = { prompt: prompt ?? this.task.message, commit, conflicts: [] };
    const baseline = new Baseline(generated_files);
    await baseline.ignoreGenerated(git);
    let carried = new Set<string>();
    if (patch) {
      const path = `/api/tasks/${patch.task_id}/files/${patch.file_id}`;
      const content = await this.lease.api.download(path, { timeoutSeconds: 600 });
      fs.writeFileSync(`${root}/${EARLIER_PATCH}`, new Uint8Array(content));
      const [state, conflicts] = await applyEarlier(git);
      carried = new Set((await stagedChanges(git, commit)).keys());
      const forced = await forcedPaths(git);
      await git.text("reset", "--quiet");
      await stage(git, forced);
      result.prompt += `\n\nYour unpublished change from an earlier turn (${EARLIER_PATCH}) ${state}.`;
      result.conflicts = conflicts;
    }
    if (is_turn) {
      currentContext()?.afterSetup?.push(() => this.#withPrivateGit(root, (it) => noteSetup(it, commit, baseline, carried)));
    }
    this.#checkouts.set(root, { result, baseline });
    return result;
  }

  async propose(folder: string, { title, body, replacesBody, pullRequestTitle }: ProposalOptions): Promise<void> {
    const { lease } = this;
    loadNode();
    this.#checkInHandler("propose");
    if (!lease.parallel.isIdle()) this.#refuse("call propose() after all tools and steps have finished");
    const root = fs.realpathSync(folder);
    const { baseline } = this.#checkouts.get(root) ?? this.#refuse(`call checkout() for ${root} before propose()`);
    const change = await this.#withPrivateGit(root, (git) => this.#upload(git, baseline, pullRequestTitle));
    if (!change) return;
    await lease.workspace.complete();
    const request = {
      ...change,
      title: title || undefined,
      body: body || undefined,
      replaces_body: replacesBody || undefined,
      pull_request_title: pullRequestTitle || undefined,
    };
    const { error } = await lease.mayWait(() => lease.persist<{ error: string | null }>("proposal", request));
    if (error) lease.logger.warn(`the proposal of task ${lease.task.task_id} was refused: ${error}`);
    lease.leave("its proposal");
  }

  #withPrivateGit<T>(root: string, work: (git: Git) => Promise<T>): Promise<T> {
    const directory = fs.mkdtempSync(`${fs.realpathSync(os.tmpdir())}/devart-proposal-`);
    const remove = () => fs.promises.rm(directory, { recursive: true, force: true });
    return work(new Git(this.lease, root, directory)).finally(remove);
  }

  async #upload(git: Git, baseline: Baseline, title?: string): Promise<Omit<Api["NewProposal"], "lease_token"> | undefined> {
    const { commit: parent, is_turn, can_propose, max_files, max_bytes, pull_request_title } = await this.#source();
    if (!is_turn) this.#refuse("a review cannot propose changes: only a turn of an issue can");
    await prepare(git, parent, baseline);
    const tree = await writeTree(git, parent, baseline);
    const nested = (await baseline.nested(git)).slice(0, 100);
    if (!tree) {
      if (nested[0]) throw new TaskFailed(`the change has only the clone ${nested[0]}: delete its .git to propose it`, { retryable: false });
      if (!can_propose || !title || !pull_request_title || title === pull_request_title) return undefined;
      return { parent, tree: (await git.text("rev-parse", `${parent}^{tree}`)).trim(), files: [] };
    }
    const patch = await readPatch(git, parent, tree);
    if (patch) await this.task.writeFile("proposal.patch", patch);
    const conflicts = this.#checkouts.get(git.folder)?.result.conflicts.join(", ");
    if (conflicts && new TextDecoder().decode(patch).includes("\n+<<<<<<< ours")) {
      this.#refuse(`resolve the conflict markers in ${conflicts}`);
    }
    if (!can_propose) {
      if (!patch) throw new TaskFailed("the patch is over the limit of 25 MiB", { retryable: false });
      return undefined;
    }
    const files = await changedFiles(git, parent, tree, max_files);
    await this.task.writeFile("proposal.blobs", await readBlobs(git, files, max_bytes));
    return { parent, tree, files, ...(nested.length > 0 && { left_out: nested }) };
  }

  async #source(): Promise<Api["Checkout"] & { commit: string; generated_files: Api["GeneratedFiles"] }> {
    for (const deadline = performance.now() + COMMIT_MS; performance.now() < deadline; ) {
      const source = await this.lease.send<Api["Checkout"]>("checkout", {});
      const { commit, generated_files } = source;
      if (commit && generated_files) return { ...source, commit, generated_files };
      await sleep(0.25, this.lease.signal);
    }
    throw new TaskStopped("the GitHub bridge has not reported the task's commit yet");
  }

  #checkInHandler(name: string): void {
    this.lease.throwIfEnded();
    if (this.lease.parallel.enclosing().length > 0) this.#refuse(`call ${name}() in the handler, outside of tools and steps`);
  }

  #refuse(message: string): never {
    throw this.lease.interrupt(new StepRefused(message));
  }
}

async function applyEarlier(git: Git): Promise<[state: string, conflicts: string[]]> {
  try {
    await git.text("apply", "--3way", "--whitespace=nowarn", EARLIER_PATCH);
    return ["is already applied to the files", []];
  } catch {
    const unmerged = await git.list("diff", "--name-only", "--diff-filter=U", "-z");
    if (unmerged.length > 0) return [`is applied, with conflicts that you must resolve in: ${unmerged.join(", ")}`, unmerged];
    const paths = (await git.list("apply", "--numstat", "-z", EARLIER_PATCH)).map((it) => it.replace(/^\S+\t\S+\t/, ""));
    return [`no longer applies, so you must make it again in: ${paths.join(", ")}`, paths];
  }
}
