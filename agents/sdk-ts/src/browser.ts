// The entry point `devart/browser`: one task, reached with a token from the application's backend.
import { ApiError } from "./errors.js";
import { RemoteTask } from "./remote-task.js";
import { Transport } from "./transport.js";

export { ApiError } from "./errors.js";
export type { TaskFile } from "./files.js";
export type { Question, RemoteTask, StreamEvent, TaskOutput } from "./remote-task.js";

export interface BrowserOptions {
  /** The API's address, as the browser reaches it. */
  apiUrl: string;
  /** Fetches `task.accessToken()` from your backend. It is called again when the token expires. */
  token: (taskId: string) => string | Promise<string>;
  /** How long a request is retried while the API does not respond. The default is 30. */
  retrySeconds?: number;
  /** Replaces the global `fetch`. */
  fetch?: typeof fetch;
}

const TOKEN_PREFIX = "dvb_";

/** Returns a client for one task. It sends no request until a method is called. */
export function openTask(id: string, options: BrowserOptions): RemoteTask {
  const { apiUrl, retrySeconds = 30, fetch: send = fetch } = options;
  if (typeof options.token !== "function") throw new TypeError("token must be a function");
  let token: string | undefined;
  const sendWithToken: typeof fetch = async (url, init) => {
    const attempt = async () => {
      const headers = new Headers(init?.headers);
      headers.set("Authorization", `Bearer ${(token ??= await newToken(id, options))}`);
      return send(url, { ...init, headers });
    };
    const response = await attempt();
    if (response.status !== 401) return response;
    await response.body?.cancel();
    token = undefined;
    return attempt();
  };
  return new RemoteTask(new Transport(apiUrl, TOKEN_PREFIX, retrySeconds, sendWithToken), id);
}

async function newToken(id: string, options: BrowserOptions): Promise<string> {
  try {
    const token: unknown = await options.token(id);
    if (typeof token === "string" && token.startsWith(TOKEN_PREFIX)) return token;
    throw new Error("the option token must return the result of task.accessToken()");
  } catch (error) {
    // `fetch` throws a TypeError when the network is down, and status 0 is retried.
    const status = error instanceof TypeError ? 0 : 401;
    throw new ApiError("no_token", status, `could not get a token for task ${id}: ${String(error)}`);
  }
}
