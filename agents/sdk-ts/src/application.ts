import type { AgentOptions } from "./agent.js";
import { type ChatRouteOptions, serveChat } from "./chat-route.js";
import { Connections } from "./connections.js";
import { isDuplicate, startOnce } from "./derived-keys.js";
import { ApiError, hasStatus } from "./errors.js";
import { upload } from "./files.js";
import { taskPath } from "./remote-task.js";
import { required, variable } from "./runtime.js";
import type { Api } from "./schema.js";
import { TaskHandle } from "./task-handle.js";
import type { TaskRecord } from "./task.js";
import { readTranscripts, type Transcript } from "./transcripts.js";
import { Transport } from "./transport.js";
import { withoutDefaultTrust } from "./trust.js";

export interface DevartOptions extends Omit<AgentOptions, "apiKey" | "logger"> {
  /** A service account's key or a user's token. Default: `DEVART_TOKEN` or `DEVART_SERVICE_KEY`. */
  apiKey?: string;
}

/** The fields of `POST /api/tasks`, and three more. */
export interface CreateOptions extends Omit<Api["NewTask"], "title" | "files"> {
  /** A capability that the agent must have. */
  capability?: string;
  files?: File[];
  /** An idempotency key: creating the task again returns the first one. A handler needs none. */
  key?: string;
}

export interface TaskFilter {
  customer?: string;
  conversation?: string;
  status?: Api["TaskStatus"];
  workflow_run_id?: string;
  /** The most tasks to return. The default is 50, and `Infinity` returns all. */
  limit?: number;
}

interface Page<Item> {
  items: Item[];
  next_cursor?: string | null;
}

const MAX_TITLE_CHARACTERS = 500;
const MAX_PAGE = 200;

/** An application's connection to devart. Its key must stay on the server. */
export class Devart {
  readonly tasks: Tasks;
  readonly workflows: Workflows;
  readonly connections: Connections;
  readonly #api: Transport;
  readonly #url: string;

  constructor(options: DevartOptions = {}) {
    const url = options.apiUrl ?? required("DEVART_API_URL", "apiUrl", "Devart");
    const key =
      options.apiKey ?? variable("DEVART_TOKEN") ?? required("DEVART_SERVICE_KEY", "apiKey", "Devart");
    if (!/^(dvs_|[\w-]+\.)[!-~]+$/.test(key)) {
      throw new TypeError("an application needs the key that `devart service-account add` printed");
    }
    const project = options.project ?? variable("DEVART_PROJECT");
    this.#api = new Transport(url, key, options.retrySeconds ?? 30, options.fetch ?? fetch, project);
    this.#url = url;
    this.tasks = new Tasks(this.#api);
    this.workflows = new Workflows(this.#api);
    this.connections = new Connections(this.#api);
  }

  /** Handles all requests of `openChat` for one conversation: its turns, files, tokens, messages and accounts. */
  serveChat(request: Request, options: ChatRouteOptions): Promise<Response> {
    return serveChat(this, request, { ...options, apiUrl: options.apiUrl ?? this.#url });
  }

  /** Emits an event. Returns false if an earlier one has its name and key, so that it is ignored. */
  async emitEvent(name: string, options: Omit<Api["NewEvent"], "name"> = {}): Promise<boolean> {
    const body: Api["NewEvent"] = { ...options, name };
    return (await this.#api.request<Api["EmittedEvent"]>("POST", "/api/events", body)).first;
  }
}

class Tasks {
  constructor(private readonly api: Transport) {}

  /** Creates a task. Unless you give a description, the message is also its description. */
  async create(message: string, options: CreateOptions = {}): Promise<TaskHandle> {
    const { capability, files = [], key, ...fields } = options;
    if (typeof message !== "string" || !message.trim()) {
      throw new ApiError("invalid_argument", 422, "a task's message must be text that is not empty");
    }
    const body: Api["NewTask"] = { ...withoutDefaultTrust(fields), title: message };
    if (body.description === undefined || body.description === null) {
      body.title = Array.from(message.trim()).slice(0, MAX_TITLE_CHARACTERS).join("");
      body.description = message;
    }
    if (capability) body.required_capabilities = [capability, ...(fields.required_capabilities ?? [])];
    const content = { ...body };
    for (const file of files) {
      if (!(file instanceof File)) throw new TypeError("files must be like new File([bytes], name)");
      (body.files ??= []).push((await upload(this.api, "/api/files", file.name, file)).id);
    }
    const start = (idempotencyKey: string) =>
      this.api.request<TaskRecord>("POST", "/api/tasks", body, { idempotencyKey, exactIntegers: true });
    const names = files.map((it) => it.name);
    return new TaskHandle(this.api, await (key ? start(key) : startOnce("this task", [content, names], start)));
  }

  async get(id: string): Promise<TaskHandle> {
    return new TaskHandle(this.api, await this.api.request("GET", taskPath(id), undefined, { exactIntegers: true }));
  }

  /** Returns a conversation's turns as its customer saw them, or the last `limit`, oldest first. */
  async transcripts({
    limit = Infinity,
    ...filter
  }: { conversation: string; customer?: string; limit?: number }): Promise<Transcript[]> {
    const query = queryOf(filter);
    return readTranscripts(limit, (cursor) => {
      if (cursor) query.set("cursor", cursor);
      return this.api.request("GET", `/api/transcripts?${String(query)}`, undefined, { exactIntegers: true });
    });
  }

  /** Lists tasks, newest first. */
  async list({ limit = 50, ...filter }: TaskFilter = {}): Promise<TaskHandle[]> {
    const query = queryOf(filter);
    const tasks: TaskHandle[] = [];
    for (;;) {
      query.set("limit", String(Math.min(limit - tasks.length, MAX_PAGE)));
      const path = `/api/tasks?${String(query)}`;
      const page = await this.api.request<Page<TaskRecord>>("GET", path, undefined, { exactIntegers: true });
      tasks.push(...page.items.map((it) => new TaskHandle(this.api, it)));
      if (!page.next_cursor || tasks.length >= limit) return tasks;
      query.set("cursor", page.next_cursor);
    }
  }
}

function queryOf(filter: Record<string, string | undefined>): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(filter)) {
    // Ignoring a missing id would list the tasks of all customers.
    if (value) query.set(name, value);
    else if (name !== "status") throw new TypeError(`the filter ${name} has no value`);
  }
  return query;
}

class Workflows {
  constructor(private readonly api: Transport) {}

  /** Starts a run of a workflow's newest active version. `key` is an idempotency key, which a handler does not need. */
  async run(
    name: string,
    variables: Record<string, unknown> = {},
    { customer, key }: { customer?: string; key?: string } = {},
  ): Promise<Api["Run"]> {
    const path = `/api/workflows?limit=${MAX_PAGE}&name=${encodeURIComponent(name)}`;
    const { items } = await this.api.request<Page<{ id: string; is_active: boolean }>>("GET", path);
    const workflow = items.find((it) => it.is_active) ?? items[0];
    if (!workflow) throw new ApiError("not_found", 404, `no workflow has the name ${name}`);
    const body: Api["NewRun"] = { variables, customer };
    const trigger = (id: string, idempotencyKey: string) =>
      this.api.request<Api["Run"]>("POST", `/api/workflows/${id}/trigger`, body, { idempotencyKey });
    if (key) return trigger(workflow.id, key);
    return startOnce(`workflow ${name}`, body, async (derived) => {
      try {
        return await trigger(workflow.id, derived);
      } catch (error) {
        // The key has a run, so this starts none. That run may be of another version.
        for (const { id } of isDuplicate(error) ? items : []) {
          try {
            return await trigger(id, derived);
          } catch (other) {
            if (!hasStatus(other, 409, 422)) throw other;
          }
        }
        throw error;
      }
    });
  }
}
