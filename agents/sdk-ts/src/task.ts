import { childWithoutKey } from "./child-keys.js";
import { StepRefused } from "./errors.js";
import { listFiles, readFile, type TaskFile, upload } from "./files.js";
import { type GatewayOptions, gatewayOptions } from "./gateway.js";
import { sha256 } from "./json.js";
import type { Lease } from "./lease.js";
import { unwatched } from "./members.js";
import { type Checkout, type ProposalOptions, Repository } from "./proposals/repository.js";
import type { Api } from "./schema.js";
import { type StepOptions, Steps } from "./steps.js";
import type { TaskLog } from "./task-log.js";
import { readTranscripts, type Transcript } from "./transcripts.js";
import { withoutDefaultTrust } from "./trust.js";
import { checkFiles, filesPrecondition } from "./workspace/approved-files.js";
import type { WorkspaceOptions } from "./workspace/options.js";

/** A task as the API returns it. */
export type TaskRecord = Api["Task"];

/** The decision on an approval request, as the API returns it. */
export type Approval = Api["Approval"];

/** The fields of `POST /api/approvals`. `key` distinguishes a task's requests. */
export type ApprovalOptions = Omit<Api["NewApproval"], "action" | "task_id" | "lease_token"> & {
  /** False keeps the approval even if the workspace has other files. */
  workspace?: boolean;
};

/** The fields of `POST /api/tasks`. */
export type ChildOptions = Omit<Api["NewTask"], "parent_task_id">;

export interface WaitOptions {
  /** The default is a week. */
  timeoutSeconds?: number;
}

export interface AskOptions {
  /** Identifies the question in place of its text, which can then change between attempts. */
  key?: string;
  /** A JSON Schema for the answer. Without one, the answer is a string. */
  schema?: Record<string, unknown>;
  /** The default is a day. */
  timeoutSeconds?: number;
}

/** An earlier turn of a conversation. */
export type Turn = Api["Turn"] & { message: string };

/** An event that a task waited for. */
export interface TaskEvent {
  name: string;
  key: string;
  payload: unknown;
  at: string;
  /** Who emitted it, such as `user:UUID` or `agent:UUID`. */
  by: string;
}

/** A child task, as `waitForChildren` returns it. */
export interface Child {
  task_id: string;
  title: string;
  status: Api["TaskStatus"];
  result?: unknown;
  last_error?: string | null;
}

interface TaskPage {
  items: TaskRecord[];
  next_cursor?: string | null;
}

const DAY_SECONDS = 86_400;
const WEEK_SECONDS = 7 * DAY_SECONDS;
const leases = new WeakMap<object, Lease>();

/** Returns the lease behind a `task` option. */
export function leaseOf(task: Task): Lease;
export function leaseOf(task: Task | undefined): Lease | undefined;
export function leaseOf(task: Task | undefined): Lease | undefined {
  const lease = task && leases.get(task);
  if (task && !lease) throw new TypeError("task must be the task that the handler received");
  return lease;
}

/**
 * A claimed task. Each attempt runs the handler from the top, and finished steps and waits return
 * their saved results. A wait throws `TaskWaits` to free the agent: let it propagate.
 */
export class Task<Payload = unknown> {
  readonly id: string;
  readonly title: string;
  readonly description: string | null;
  /** The message that an application sent: the description, or else the title. */
  readonly message: string;
  /** The task's input. Its type is not checked at run time. An integer of 2^53 or more is a `bigint`. */
  readonly payload: Payload;
  readonly priority: Api["TaskPriority"];
  /** Counts from 1, and also after a wait. */
  readonly attempt: number;
  /** `external` if the task has untrusted input. */
  readonly trust: Api["Trust"];
  readonly workflowRunId: string | null;
  /** Aborts when the task is no longer this agent's. Pass it to `fetch` and model clients. */
  readonly signal: AbortSignal;
  readonly log: TaskLog;
  readonly #lease: Lease;
  readonly #steps: Steps;
  readonly #repository: Repository;

  constructor(lease: Lease, payload: Payload) {
    const { task } = lease;
    this.id = task.task_id;
    this.title = task.title;
    this.description = task.description ?? null;
    this.message = task.description || task.title;
    this.payload = payload;
    this.priority = task.priority;
    this.attempt = task.attempt;
    this.trust = task.trust;
    this.workflowRunId = task.workflow_run_id ?? null;
    this.signal = lease.signal;
    this.log = lease.logs.writer;
    this.#lease = lease;
    this.#steps = new Steps(lease);
    this.#repository = new Repository(lease, this);
    leases.set(this, lease);
    unwatched.add(this);
  }

  /** Set while a stop or pause applies to the task. A long handler then throws `TaskStopped`. */
  get stopReason(): string | undefined {
    return this.#lease.stopReason;
  }

  /**
   * Runs `work` and saves its result, unless an earlier attempt did. Every attempt gets a copy of
   * the result with the same types. An instance of a class that is not in `classes` is refused.
   * The step's name must be unique within the enclosing step or tool call, unless it is `numbered`.
   */
  step<T>(name: string, work: () => T | PromiseLike<T>, options: StepOptions): Promise<T> {
    return this.#steps.run(name, work, options) as Promise<T>;
  }

  /**
   * Returns the path of the task's workspace: a folder that is empty at the start of each attempt.
   * Steps and tool calls record how they change it, and a replay repeats their changes. The first
   * call takes the options, and must be outside of steps and tools.
   */
  workspace(options: WorkspaceOptions = {}): Promise<string> {
    return this.#lease.workspace.open(options);
  }

  /**
   * Clones the task's repository into an empty folder, usually `task.workspace()`, and applies an earlier
   * turn's unpublished change. Call it outside of steps and tools. Further calls in the same attempt
   * change nothing, so it can be part of a workspace's `setup`. It needs git 2.31.
   */
  checkout(folder: string): Promise<Checkout> {
    return this.#repository.checkout(folder);
  }

  /**
   * Proposes the changes of a checkout as one commit, and throws `TaskWaits`. devart asks for approval,
   * publishes the commit and finishes the task, without running the handler again. The call returns if
   * nothing has changed, and in a fork or replay, which only stores `proposal.patch`. Files that a
   * `.gitignore` names need `git add --force`.
   */
  propose(folder: string, options: ProposalOptions = {}): Promise<void> {
    return this.#repository.propose(folder, options);
  }

  /**
   * Returns the options that make a model client call devart's gateway for this task:
   * `new OpenAI(await task.gateway())`. If a call is over budget, let the client's error propagate.
   * The task then waits for approval without using a retry.
   */
  async gateway(): Promise<GatewayOptions> {
    return gatewayOptions(await this.#lease.gateway());
  }

  /**
   * Sends text or any JSON to the task's readers, in the background. Write the whole answer in
   * every attempt: readers see it once. While a `once` step or tool runs, a lost lease or a full
   * stream only drops the chunk, and the error is thrown afterwards.
   */
  stream(chunk: unknown): void {
    this.#lease.stream.write(chunk);
  }

  /** Asks the customer a question and waits for the answer. Returns null on timeout, or if declined. */
  async ask<Answer = string>(text: string, options: AskOptions = {}): Promise<Answer | null> {
    const { key, schema, timeoutSeconds = DAY_SECONDS } = options;
    if (key !== undefined && (typeof key !== "string" || !key)) {
      throw new TypeError("key must be a string that is not empty");
    }
    if (this.#lease.parallel.enclosing().some((it) => it.isOnce)) {
      throw this.#lease.interrupt(
        new StepRefused(
          "ask() cannot wait inside a tool or step with approval or the effect once, which would " +
            "have to run twice: ask before the tool or step, and pass it the answer",
        ),
      );
    }
    const digest = await sha256(JSON.stringify([key ? { key } : text, schema]));
    const outcome = await this.#wait<{ answer?: Answer }>(
      `question ${digest.slice(0, 16)}`,
      { text, schema, expires_in_seconds: Math.ceil(timeoutSeconds) },
      "questions",
    );
    return outcome.answer ?? null;
  }

  /** Returns the application's id of the customer that this task is for. */
  async customer(): Promise<string | null> {
    return (await this.#lease.api.request<TaskRecord>("GET", `/api/tasks/${this.id}`)).customer ?? null;
  }

  /** Returns the conversation's earlier turns that are done, or the last `limit`, oldest first. */
  async history({ limit = Infinity }: { limit?: number } = {}): Promise<Turn[]> {
    const turns: Turn[] = [];
    let page: Api["Turns"] | undefined;
    do {
      page = await this.#lease.send<Api["Turns"]>("history", { cursor: page?.next_cursor }, { exactIntegers: true });
      turns.push(...page.items.map((it) => ({ ...it, message: it.description || it.title })));
    } while (page.next_cursor && turns.length < limit);
    return turns.slice(0, limit).reverse();
  }

  /**
   * Returns the last `limit` earlier turns with their chunks and tool calls, oldest first, also those
   * that were stopped or failed. They are whole; `modelMessages` of `devart/ai-sdk` makes a prompt.
   */
  async transcripts({ limit = 50 }: { limit?: number } = {}): Promise<Transcript[]> {
    return readTranscripts(limit, (cursor) => this.#lease.send("transcripts", { cursor }, { exactIntegers: true }));
  }

  /** Lists the task's input files. */
  files(): Promise<TaskFile[]> {
    return listFiles(this.#lease.api, this.id, "input");
  }

  /** Downloads an input file by name, or a file from `files` or `history`. */
  readFile(file: string | TaskFile): Promise<File> {
    return readFile(this.#lease.api, this.id, "input", file);
  }

  /** Stores an output file, and replaces one of the same name. A `Blob` keeps its type. */
  async writeFile(name: string, content: string | Uint8Array | Blob): Promise<TaskFile> {
    const { api, task, signal } = this.#lease;
    const options = { headers: { "X-Lease-Token": task.lease_token }, signal };
    return upload(api, `/api/tasks/${this.id}/files`, name, content, options);
  }

  /**
   * Waits for an event, which may already exist. Returns null on timeout. One event ends one wait of
   * a task, so in a loop, put the item's id into the key.
   */
  async waitForEvent(
    name: string,
    { key = "", timeoutSeconds = WEEK_SECONDS }: WaitOptions & { key?: string } = {},
  ): Promise<TaskEvent | null> {
    const step = `event ${name} ${key}`.trimEnd();
    const outcome = await this.#wait<TaskEvent & { reason: string }>(
      step.length <= 190 ? step : `${step.slice(0, 120)} ${await sha256(step)}`,
      { event: name, key, expires_in_seconds: Math.ceil(timeoutSeconds) },
    );
    return outcome.reason === "event" ? outcome : null;
  }

  /** Waits until a time. The first attempt's value counts, so it can be computed from now. */
  async sleepUntil(time: Date): Promise<void> {
    await this.#wait("sleep", { until: time.toISOString() });
  }

  /**
   * Creates a child task, or returns the child that an earlier attempt created with this key.
   * The key has up to 150 printable ASCII characters.
   */
  createChild(key: string, child: ChildOptions): Promise<TaskRecord>;
  /**
   * Creates a child task, or returns the child that an earlier attempt created with the same
   * content, in the same step or tool call. Identical children are numbered.
   */
  createChild(child: ChildOptions): Promise<TaskRecord>;
  async createChild(...args: [string, ChildOptions] | [ChildOptions]): Promise<TaskRecord> {
    this.#lease.throwIfEnded();
    const child = withoutDefaultTrust(args.length === 1 ? args[0] : args[1]);
    const body: Api["NewTask"] = { ...child, parent_task_id: this.id };
    const create = (idempotencyKey: string) =>
      this.#lease.api.request<TaskRecord>("POST", "/api/tasks", body, { idempotencyKey, exactIntegers: true });
    if (args.length === 1) return childWithoutKey(this, this.#lease, child, create);
    return create(`child-${this.id}-${args[0]}`);
  }

  /** Waits until all children have ended or the timeout passes. Returns them in creation order. */
  async waitForChildren({ timeoutSeconds = WEEK_SECONDS }: WaitOptions = {}): Promise<Child[]> {
    const wait = { children: true, expires_in_seconds: Math.ceil(timeoutSeconds) };
    const outcome = await this.#wait<{ children: Child[]; is_truncated?: boolean }>("children", wait);
    if (!outcome.is_truncated) return outcome.children;
    const children: Child[] = [];
    const query = new URLSearchParams({ limit: "200" });
    for (;;) {
      const path = `/api/tasks/${this.id}/children?${query.toString()}`;
      const page = await this.#lease.api.request<TaskPage>("GET", path, undefined, { exactIntegers: true });
      for (const { id, title, status, result, last_error } of page.items) {
        children.push({ task_id: id, title, status, result, last_error });
      }
      if (!page.next_cursor) return children.reverse();
      query.set("cursor", page.next_cursor);
    }
  }

  /** Requests approval of an exact action, waits for the decision and returns it. */
  async requestApproval(action: string, options: ApprovalOptions = {}): Promise<Approval> {
    const { api, task } = this.#lease;
    const { workspace = true, ...fields } = options;
    if (typeof workspace !== "boolean") throw new TypeError("workspace must be true or false");
    const key = await this.#steps.waitName(options.key ?? "approval");
    const body: Api["NewApproval"] = {
      ...fields,
      action,
      key,
      task_id: task.task_id,
      lease_token: task.lease_token,
    };
    return this.#mayWait(async () => {
      const files = workspace ? await filesPrecondition(this.#lease, { isWaiting: true }) : undefined;
      if (files) body.preconditions = [...(fields.preconditions ?? []), files];
      const approval = await api.request<Approval>("POST", "/api/approvals", body, withNewKey());
      if (approval.status === "PENDING") this.#lease.leave(`approval of ${options.summary ?? key}`);
      checkFiles(this.#lease, approval, files);
      return approval;
    });
  }

  /**
   * Marks an approval as used. Perform the action only after this resolves. It rejects if the
   * action or the workspace's files differ, a precondition fails, or the approval is not approved,
   * used or expired. Call `finishApproval` after the action, unless `completes` says that no action
   * follows or that a `once` step records its outcome.
   */
  async useApproval(approval: Approval, action: string, { completes = false } = {}): Promise<Approval> {
    checkFiles(this.#lease, approval, await filesPrecondition(this.#lease));
    const body: Api["Use"] = { digest: await sha256(action), completes };
    return this.#lease.api.request("POST", `/api/approvals/${approval.id}/use`, body, withNewKey());
  }

  /**
   * Records that the approved action has succeeded. If the attempt ends without this, approvers
   * decide whether the action took effect.
   */
  async finishApproval(approval: Approval): Promise<void> {
    await this.#lease.api.request("POST", `/api/approvals/${approval.id}/finish`);
  }

  async #mayWait<T>(request: () => Promise<T>): Promise<T> {
    const wait = async () => {
      await this.#lease.parallel.decisions();
      return this.#lease.parallel.whenIdle(() => this.#lease.mayWait(request));
    };
    const turn = this.#lease.workspace.newTurn();
    return turn ? (await turn).wait(wait) : wait();
  }

  async #wait<Outcome>(
    key: string,
    wait: Omit<Api["NewWait"], "lease_token"> | Omit<Api["NewQuestion"], "lease_token" | "step">,
    route = "wait",
  ): Promise<Outcome> {
    const step = await this.#steps.waitName(key);
    return this.#mayWait(async () => {
      const options = { ...withNewKey(), exactIntegers: true };
      const response = await this.#lease.send<Api["Wait"]>(route, { ...wait, step }, options);
      if (response.waiting) this.#lease.leave(step);
      return response.outcome as Outcome;
    });
  }
}

function withNewKey(): { idempotencyKey: string } {
  return { idempotencyKey: crypto.randomUUID() };
}
