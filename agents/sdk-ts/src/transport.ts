import { ApiError } from "./errors.js";
import { encode } from "./json.js";
import { backoff, sleep } from "./runtime.js";
import type { Api } from "./schema.js";

export interface RequestOptions {
  /** Makes a retry return the first response of a request that cannot be applied twice. */
  idempotencyKey?: string;
  /** The time limit of one attempt. */
  timeoutSeconds?: number;
  /** How long to start further attempts; 0 for one attempt. */
  retrySeconds?: number;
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

  constructor(url: string, key: string, retrySeconds: number, send: typeof fetch, project?: string) {
    if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) {
      throw new TypeError("the API's URL must be like http://127.0.0.1:8080");
    }
    if (!/^[!-~]+$/.test(key)) {
      throw new TypeError("the API key must be the one line that `devart agent register` printed");
    }
    this.#url = url.replace(/(\/api)?\/*$/, "");
    this.#credential = key.includes(".") ? { Authorization: `Bearer ${key}` } : { "X-Agent-Key": key };
    if (project !== undefined) {
      if (!/^[!-~]+$/.test(project)) throw new TypeError('the project must be a name such as "support"');
      this.#credential["X-Devart-Project"] = project;
    }
    this.#retrySeconds = retrySeconds;
    this.#fetch = (...parameters) => send(...parameters);
  }

  /** Returns the decoded response, which is undefined for status 204. */
  async request<T>(
    method: string,
    path: string,
    body?: object,
    options: RequestOptions = {},
  ): Promise<T> {
    const headers = new Headers({ ...this.#credential, "Content-Type": "application/json" });
    if (options.idempotencyKey) headers.set("Idempotency-Key", options.idempotencyKey);
    // A redirect would carry the key to another server.
    const init: RequestInit = { method, headers, body: body && encode(body), redirect: "manual" };
    const deadline = performance.now() + (options.retrySeconds ?? this.#retrySeconds) * 1000;
    for (let attempt = 0; ; attempt++) {
      try {
        return (await this.#attempt(path, init, options.timeoutSeconds ?? 15)) as T;
      } catch (error) {
        const secondsLeft = (deadline - performance.now()) / 1000;
        if (!(error instanceof ApiError && error.transient) || secondsLeft <= 0) throw error;
        await sleep(Math.min(Math.max(backoff(attempt), error.retryAfterSeconds), secondsLeft));
      }
    }
  }

  async #attempt(path: string, init: RequestInit, timeoutSeconds: number): Promise<unknown> {
    let response: Response;
    let body: unknown;
    try {
      const signal = AbortSignal.timeout(timeoutSeconds * 1000);
      response = await this.#fetch(this.#url + path, { ...init, signal });
      const text = await response.text();
      const type = response.ok ? "application/json" : "application/problem+json";
      if (response.headers.get("Content-Type")?.startsWith(type)) body = JSON.parse(text);
    } catch (error) {
      const reason = String(error instanceof Error ? (error.cause ?? error) : error);
      throw new ApiError("no_answer", 0, `no response from ${this.#url}: ${reason}`);
    }
    if (response.ok && (body !== undefined || response.status === 204)) return body;
    throw rejection(response, body as Partial<Api["Problem"]> | undefined);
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
