// A `fetch` for model and MCP clients that adds the current task's gateway key to each request.
import { currentContext } from "./context.js";
import { TaskWaits } from "./errors.js";
import type { Lease } from "./lease.js";

interface Options {
  /** The gateway's root. Keys are sent to no other origin. */
  root: string;
  fetch: typeof fetch;
  /** Replaces the current task. */
  lease?: Lease;
  /** Lets an MCP client connect before there is a task. */
  handshakeKey?: string;
}

export function gatewayFetch({ root, fetch: send, lease, handshakeKey }: Options): typeof fetch {
  return async (input, init) => {
    const request = input instanceof Request ? input : undefined;
    const url = new URL(input instanceof Request ? input.url : input);
    if (url.origin !== new URL(root).origin) return refusal(`${url.origin} is not the gateway`);
    const found = lease ?? currentContext()?.lease;
    if (found?.signal.reason instanceof TaskWaits) return refusal("the task is waiting");
    if (found?.interruption) {
      return refusal(`the attempt has ended: ${found.interrupt(found.interruption).message}`);
    }
    const key = found
      ? (found.gatewayKey ?? (await found.gateway()).api_key)
      : !request && isHandshake(init?.body) && handshakeKey;
    if (!key) {
      return refusal(
        "the gateway was called with no current task: create the client inside the handler " +
          "with task.gateway() or agent.mcpServer(name, { task })",
      );
    }
    const headers = new Headers(init?.headers ?? request?.headers);
    headers.set("Authorization", `Bearer ${key}`);
    // A call to a tool server may have to interrupt the steps and tools around it, but no others.
    if (handshakeKey && found && found === currentContext()?.lease) {
      headers.set("X-Devart-Within", asciiJson(found.parallel.enclosing().map((it) => it.key)));
    }
    return send(input, { ...init, headers });
  };
}

function asciiJson(value: unknown): string {
  const escape = (it: string) => `\\u${it.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replace(/[^ -~]/g, escape);
}

function isHandshake(body: unknown): boolean {
  return !body || (typeof body === "string" && !/"method"\s*:\s*"tools\//.test(body));
}

/** Clients would retry a thrown error, and report it as a connection error without its text. */
function refusal(message: string): Response {
  const error = { type: "invalid_request_error", message };
  return Response.json({ type: "error", error }, { status: 400 });
}
