import { ApiError } from "./errors.js";
import { decodeExactly, encode } from "./json.js";
import type { nodeFetch } from "./node-http.js";
import { backoff, sleep } from "./runtime.js";
import type { Api } from "./schema.js";
import { CHECK_PATH, VersionCheck } from "./server-version.js";

export interface RequestOptions {
  /** Makes a retry return the first response of a request that cannot be applied twice. */
  idempotencyKey?: string;
  /** The time limit of one attempt. */
  timeoutSeconds?: number;
  /** How long to start further attempts; 0 for one attempt. */
  retrySeconds?: number;
  /** The response has JSON of other programs, whose large integers must not be rounded. */
  exactIntegers?: boolean;
  headers?: Record<string, string>;
  signal?: AbortSignal;
}

interface Exchange<T> {
  method: string;
  path: string;
  body?: object;
  /** Starts a streamed body, for each attempt. */
  content?: () => AsyncIterable<Uint8Array>;
  /** The content type of a successful response. Without it, `read` gets every response. */
  type?: string;
  read: (response: Response) => T | Promise<T>;
}

/**
 * HTTP to the API. A lost response looks like a lost request, so any request may be sent twice:
 * callers send only what is idempotent, or give a key.
 */
export class Transport {
  readonly #url: string;
  readonly #credential: Record<string, string>;
  readonly #retrySeconds: number;
  readonly #fetch: typeof fetch;
  readonly #sendJson: (url: string, init: RequestInit) => Promise<Response>;
  readonly #versionCheck: VersionCheck | undefined;

  /** @param sendJson sends the requests that have a JSON body, if not `send`. */
  constructor(url: string, key: string, retrySeconds: number, send: typeof fetch, project?: string, sendJson?: typeof nodeFetch) {
    if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) {
      throw new TypeError("the API's URL must be like http://127.0.0.1:8080");
    }
    if (!/^[!-~]+$/.test(key)) {
      throw new TypeError("the API key must be the one line that `devart agent register` printed");
    }
    this.#url = url.replace(/(\/api)?\/*$/, "");
    const isBearer = /^dv[sb]_|\./.test(key);
    this.#credential = isBearer ? { Authorization: `Bearer ${key}` } : { "X-Agent-Key": key };
    if (project !== undefined) {
      if (!/^[!-~]+$/.test(project)) throw new TypeError('the project must be a name such as "support"');
      this.#credential["X-Devart-Project"] = project;
    }
    this.#retrySeconds = retrySeconds;
    this.#fetch = (...parameters) => send(...parameters);
    this.#sendJson = sendJson ?? this.#fetch;
    // A browser's token is for one task's routes, and comes from a backend that has checked.
    if (!key.startsWith("dvb_")) this.#versionCheck = new VersionCheck(this.#url);
  }

  /** Returns what another program needs to request a path. */
  access(path: string): { url: string; headers: string[] } {
    return { url: this.#url + path, headers: Object.entries(this.#credential).map((it) => it.join(": ")) };
  }

  /** Returns the decoded response, which is undefined for status 204. A `Blob` is sent as it is. */
  request<T>(method: string, path: string, body?: object, options: RequestOptions = {}): Promise<T> {
    const decode: (text: string) => unknown = options.exactIntegers ? decodeExactly : JSON.parse;
    const read = async (it: Response) => (it.status === 204 ? undefined : decode(await it.text())) as T;
    return this.#send({ method, path, body, type: "application/json", read }, options);
  }

  download(path: string, options: RequestOptions): Promise<ArrayBuffer> {
    const read = (it: Response) => it.arrayBuffer();
    return this.#send({ method: "GET", path, type: "application/octet-stream", read }, options);
  }

  /** Posts bytes without keeping them in memory. */
  upload<T>(path: string, content: () => AsyncIterable<Uint8Array>, options: RequestOptions): Promise<T> {
    const read = (it: Response) => it.json() as Promise<T>;
    return this.#send({ method: "POST", path, content, type: "application/json", read }, options);
  }

  /** Streams a download to `write`, which is called again if the download breaks off. */
  downloadTo(
    path: string,
    write: (body: AsyncIterable<Uint8Array>) => Promise<void>,
    options: RequestOptions,
  ): Promise<void> {
    const read = (it: Response) => write(it.body as unknown as AsyncIterable<Uint8Array>);
    return this.#send({ method: "GET", path, type: "application/octet-stream", read }, options);
  }

  /** Opens an event stream. The time limit and the signal apply until the headers arrive. */
  open(path: string, options: RequestOptions): Promise<ReadableStream<Uint8Array>> {
    const read = (it: Response) => it.body as ReadableStream<Uint8Array>;
    return this.#send({ method: "GET", path, type: "text/event-stream", read }, options);
  }

  async #send<T>(exchange: Exchange<T>, options: RequestOptions): Promise<T> {
    const { method, body } = exchange;
    const headers = new Headers({ ...this.#credential, ...options.headers });
    if (exchange.content) headers.set("Content-Type", "application/octet-stream");
    else if (!(body instanceof Blob)) headers.set("Content-Type", "application/json");
    if (options.idempotencyKey) headers.set("Idempotency-Key", options.idempotencyKey);
    const encoded = body instanceof Blob ? body : body && encode(body);
    // A redirect would carry the key to another server.
    const init: RequestInit = { method, headers, body: encoded, redirect: "manual" };
    const deadline = performance.now() + (options.retrySeconds ?? this.#retrySeconds) * 1000;
    for (let attempt = 0; ; attempt++) {
      options.signal?.throwIfAborted();
      try {
        if (this.#versionCheck?.isDue) {
          await this.#versionCheck.run(() => this.#readHeaders(), options.signal);
          options.signal?.throwIfAborted();
        }
        const result = await this.#attempt(exchange, init, options);
        this.#versionCheck?.accept();
        return result;
      } catch (error) {
        options.signal?.throwIfAborted();
        const secondsLeft = (deadline - performance.now()) / 1000;
        if (!(error instanceof ApiError && error.transient) || secondsLeft <= 0) throw error;
        const seconds = Math.max(backoff(attempt), error.retryAfterSeconds);
        await sleep(Math.min(seconds, secondsLeft), options.signal);
      }
    }
  }

  #readHeaders(): Promise<Headers> {
    const read = (it: Response) => it.arrayBuffer().then(() => it.headers);
    const exchange = { method: "GET", path: CHECK_PATH, read };
    return this.#attempt(exchange, { method: "GET", headers: new Headers(this.#credential), redirect: "manual" }, {});
  }

  async #attempt<T>(
    { path, content, type, read }: Exchange<T>,
    init: RequestInit,
    { timeoutSeconds = 15, signal }: RequestOptions,
  ): Promise<T> {
    const request = new AbortController();
    const abort = () => request.abort(`timeout after ${timeoutSeconds} seconds`);
    const timer = setTimeout(abort, timeoutSeconds * 1000);
    signal?.addEventListener("abort", abort);
    try {
      // Node.js accepts an iterable, which the types of browsers lack.
      const body = content?.() as unknown as ReadableStream | undefined;
      // With other settings, `fetch` keeps a copy of the body.
      const streamed = body && ({ body, duplex: "half", redirect: "error", window: null } as const);
      const send = typeof init.body === "string" && type === "application/json" ? this.#sendJson : this.#fetch;
      const response = await send(this.#url + path, { ...init, ...streamed, signal: request.signal });
      const has = (it: string) => response.headers.get("Content-Type")?.startsWith(it);
      if (!type || response.status === 204 || (response.ok && has(type))) return await read(response);
      const text = await response.text();
      const isProblem = !response.ok && has("application/problem+json");
      throw rejection(response, isProblem ? (JSON.parse(text) as Api["Problem"]) : undefined);
    } catch (error) {
      if (error instanceof ApiError) throw error;
      const reason = String(error instanceof Error ? (error.cause ?? error) : error);
      throw new ApiError("no_answer", 0, `no response from ${this.#url}: ${reason}`);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
    }
  }
}

/** Only devart's problem document is a decision. A proxy's page counts as no response. */
function rejection(response: Response, problem: Partial<Api["Problem"]> | undefined): ApiError {
  const { status } = response;
  const retryAfter = Number(response.headers.get("Retry-After")) || 0;
  if (problem?.code) {
    const detail = problem.detail ?? problem.title ?? `status ${status}`;
    const field = problem.field ? `${problem.field}: ` : "";
    return new ApiError(problem.code, status, field + detail, retryAfter);
  }
  if ([413, 414, 431].includes(status)) {
    return new ApiError("too_large", status, "the request is too large");
  }
  const detail = `status ${status} came from a proxy or another server: check the API's URL`;
  return new ApiError("no_answer", 0, detail, retryAfter);
}
