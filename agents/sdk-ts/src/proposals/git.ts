// Runs git without this machine's configuration.
import { TaskFailed } from "../errors.js";
import type { Lease } from "../lease.js";
import { childProcess, process } from "../workspace/node.js";

const TIMEOUT_MS = 1_800_000;

interface RunOptions {
  input?: string | Uint8Array;
  /** Names and values, which stay out of files and the process list. */
  config?: string[][];
}

/** A working tree with a git directory that no tool has written to. */
export class Git {
  constructor(
    private readonly lease: Lease,
    readonly folder: string,
    readonly directory: string,
  ) {}

  async text(...command: string[]): Promise<string> {
    return new TextDecoder().decode(await this.run(command));
  }

  /** Returns the entries of a command with `-z`. */
  async list(...command: string[]): Promise<string[]> {
    return (await this.text(...command)).split("\0").slice(0, -1);
  }

  /** Fetches commits or refs, with their history, from devart's git proxy. */
  async fetch(...refs: string[]): Promise<void> {
    const { url, headers } = this.lease.api.access(`/api/tasks/${this.lease.task.task_id}/git`);
    const config = [...headers.map((it) => ["http.extraHeader", it]), ["http.followRedirects", "false"]];
    await this.run(["fetch", "--quiet", "--no-tags", "--no-recurse-submodules", url, ...refs], { config });
  }

  run(command: string[], { input, config = [] }: RunOptions = {}): Promise<Uint8Array> {
    const settings = [["gc.auto", "0"], ["maintenance.auto", "false"], ...config];
    const inherited = Object.entries(process.env).filter(([name]) => /^(PATH$|SYSTEMROOT$|GIT_SSL_|SSL_CERT_)/i.test(name));
    const env: Record<string, string | undefined> = {
      ...Object.fromEntries(inherited),
      GIT_DIR: this.directory,
      GIT_WORK_TREE: this.folder,
      GIT_TERMINAL_PROMPT: "0",
      // A .gitattributes could select a filter program that this machine configures.
      GIT_CONFIG_NOSYSTEM: "1",
      GIT_CONFIG_GLOBAL: "/dev/null",
      GIT_CONFIG_COUNT: String(settings.length),
    };
    for (const [at, [name, value]] of settings.entries()) {
      env[`GIT_CONFIG_KEY_${at}`] = name;
      env[`GIT_CONFIG_VALUE_${at}`] = value;
    }
    const { signal } = this.lease;
    const options = { env, signal, encoding: "buffer", maxBuffer: Infinity, timeout: TIMEOUT_MS } as const;
    return new Promise((resolve, reject) => {
      const child = childProcess.execFile("git", ["-C", this.folder, ...command], options, (error, output, errors) => {
        if (!error) resolve(output);
        else if (error.code === "ENOENT") reject(new TaskFailed("git was not found: install git 2.31 or later"));
        else reject(new TaskFailed(`git ${command[0] ?? ""} failed: ${String(errors).trim().slice(-2000) || error.message}`));
      });
      // If git exits without reading its input, its status has the cause.
      child.stdin?.on("error", () => undefined).end(input);
    });
  }
}
