import { causes } from "./errors.js";
import { variable } from "./runtime.js";
import type { Api } from "./schema.js";

/** Options for `new OpenAI(...)` and `new Anthropic(...)`. */
export interface GatewayOptions {
  baseURL: string;
  apiKey: string;
}

/** An error of the gateway itself, as opposed to a provider's error that it passed on. */
export interface GatewayRefusal {
  code: string;
  /** Whether the task is no longer this agent's, for example because it waits for budget. */
  endedLease: boolean;
  retryAfterSeconds: number | undefined;
}

const PERMANENT_STATUSES = [400, 401, 403, 404, 413, 422];
const NOT_CONNECTED = /the request to connect an account at \S+ (was declined|expired)/;

export function gatewayOptions(access: Api["GatewayAccess"]): GatewayOptions {
  const override = variable("DEVART_GATEWAY_URL")?.replace(/(\/v1)?\/*$/, "/v1");
  return { baseURL: override ?? access.base_url, apiKey: access.api_key };
}

/** Returns the gateway's refusal behind a model client's error, which may be wrapped. */
export function gatewayRefusal(error: unknown): GatewayRefusal | undefined {
  const refusals = causes(error).flatMap((cause) => {
    const code = header(cause, "x-devart-error");
    if (!code) return [];
    const endedLease = code === "lease_ended" || !!header(cause, "x-devart-task-status");
    const retryAfterSeconds = Number(header(cause, "retry-after")) || undefined;
    return [{ code, endedLease, retryAfterSeconds }];
  });
  return refusals.find((refusal) => refusal.endedLease) ?? refusals[0];
}

/** Returns whether a model client reports a wrong key, model or request. It may be wrapped. */
export function isPermanentModelError(error: unknown): boolean {
  if (gatewayRefusal(error)?.code === "provider_not_configured") return true;
  return causes(error).some((it) => PERMANENT_STATUSES.includes(Number(modelStatus(it))));
}

/**
 * Returns whether an MCP client reports that the task gets no account at a tool server. A listing's
 * error has a code. That of a call, or one that a framework has wrapped, has only text.
 */
export function lacksAccount(error: unknown): boolean {
  return causes(error).some((it) => {
    const { data, message } = it as { data?: { code?: unknown } | null; message?: unknown };
    return data?.code === "not_connected" || (typeof message === "string" && NOT_CONNECTED.test(message));
  });
}

/**
 * Returns the status in an error of the Vercel AI SDK, or of `openai` or `@anthropic-ai/sdk`, which
 * LangChain passes on. Plain HTTP clients do not count: a missing page may exist later.
 */
function modelStatus(error: object): unknown {
  if (!(error instanceof Error)) return undefined;
  if (error.name === "AI_APICallError" && "statusCode" in error) return error.statusCode;
  return "error" in error && "headers" in error && "status" in error ? error.status : undefined;
}

/** Reads a response header from an error, where clients keep them as `Headers` or as an object. */
function header(error: object, name: string): string | undefined {
  const fields = error as { headers?: unknown; responseHeaders?: unknown };
  const headers = fields.headers ?? fields.responseHeaders;
  if (typeof headers !== "object" || headers === null) return undefined;
  const value =
    "get" in headers && typeof headers.get === "function"
      ? (headers as Headers).get(name)
      : (headers as Record<string, unknown>)[name];
  return typeof value === "string" ? value : undefined;
}
