import { projectName } from "@/lib/base-path";
import { config } from "@/lib/config";
import { readAnswer, writeJson } from "@/lib/json";
import { newKey } from "@/lib/key";
import { accessToken } from "./auth";
import { ApiError, interrupted, unreachable } from "./problem";
import type { Answer, Method, Optional, PathOf, Request } from "./types";

const READ_TIMEOUT_MS = 20_000;
const WRITE_TIMEOUT_MS = 60_000;
const DOWNLOAD_TIMEOUT_MS = 600_000;
const MAX_PAGE_ROWS = 200;
const INCOMPLETE = /\r\n"?ERROR: This export is incomplete\..*\r\n$/;

interface AnyRequest {
  path?: Record<string, unknown>;
  query?: Record<string, unknown>;
  body?: unknown;
  key?: string;
  project?: string;
  signal?: AbortSignal;
  /** It is read for as long as the signal lets it. */
  isLasting?: boolean;
}

interface Page {
  items: unknown[];
  next_cursor?: string | null;
}

type Listener = (isReachable: boolean) => void;
const listeners = new Set<Listener>();
let onSignedOut: () => void = () => undefined;

/** Calls back after each call with whether the API could be reached. */
export function onReachable(listener: Listener): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Calls back when the API knows the session no more. */
export function onUnauthenticated(callback: () => void): void {
  onSignedOut = callback;
}

/** The address of a call: parameters in the path filled in, absent ones of the query left out. */
export function address(path: string, given: Pick<AnyRequest, "path" | "query">): string {
  const filled = path.replace(/\{(\w+)\}/g, (_, name: string) =>
    encodeURIComponent(String(given.path?.[name])),
  );
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(given.query ?? {})) {
    if (value !== undefined && value !== null && value !== "") query.set(name, String(value));
  }
  return query.size === 0 ? filled : `${filled}?${query.toString()}`;
}

/** Where agents and scripts reach the API. */
export function apiUrl(): string {
  return config().api_url;
}

async function send(method: Method, path: string, given: AnyRequest = {}): Promise<Response> {
  const headers = new Headers({ accept: "application/json" });
  const token = await accessToken();
  if (token !== null) headers.set("authorization", `Bearer ${token}`);
  const project = given.project ?? projectName;
  if (project !== null) headers.set("x-devart-project", project);
  const file = given.body instanceof File ? given.body : null;
  if (given.body !== undefined) headers.set("content-type", file ? "application/octet-stream" : "application/json");
  if (method !== "get") headers.set("idempotency-key", given.key ?? newKey());

  const signal = given.isLasting && given.signal ? given.signal : limited(method, given.signal);
  const url = config().api_url + address(path, given);
  const body = given.body === undefined ? null : (file ?? writeJson(given.body));
  try {
    const answer = await fetch(url, { method: method.toUpperCase(), headers, body, signal });
    for (const listener of listeners) listener(answer.status !== 502 && answer.status !== 504);
    if (!answer.ok) throw await problem(answer, token !== null);
    return answer;
  } catch (error) {
    if (error instanceof ApiError || given.signal?.aborted) throw error;
    for (const listener of listeners) listener(false);
    throw unreachable();
  }
}

function limited(method: Method, signal: AbortSignal | undefined): AbortSignal {
  const timeout = AbortSignal.timeout(method === "get" ? READ_TIMEOUT_MS : WRITE_TIMEOUT_MS);
  return signal ? AbortSignal.any([signal, timeout]) : timeout;
}

async function problem(answer: Response, hadToken: boolean): Promise<ApiError> {
  if (answer.status === 401 && hadToken) onSignedOut();
  const document: unknown = await answer.json().catch(() => ({}));
  return new ApiError(answer.status, document as Record<string, unknown>);
}

async function call<P extends PathOf<M>, M extends Method>(
  method: M,
  path: P,
  given: AnyRequest | undefined,
): Promise<Answer<P, M>> {
  const answer = await send(method, path, given);
  const text = answer.status === 204 ? "" : await answer.text();
  return (text === "" ? undefined : readAnswer(text)) as Answer<P, M>;
}

/** All pages of a list as one. */
async function allPages<P extends PathOf<"get">>(path: P, given: AnyRequest): Promise<Answer<P, "get">> {
  const items: unknown[] = [];
  let page: Page | undefined;
  do {
    const query: Record<string, unknown> = { ...given.query, limit: MAX_PAGE_ROWS, cursor: page?.next_cursor };
    page = readAnswer(await (await send("get", path, { ...given, query })).text()) as Page;
    items.push(...page.items);
  } while (page.next_cursor);
  return { ...page, items } as unknown as Answer<P, "get">;
}

function get<P extends PathOf<"get">>(path: P, given: AnyRequest | undefined) {
  return given?.query?.limit === Infinity ? allPages(path, given) : call("get", path, given);
}

/** One call; throws `ApiError`. */
export const api = {
  /** With `limit: Infinity`, it reads all pages of a list. */
  get: <P extends PathOf<"get">>(path: P, ...[given]: Optional<Request<P, "get">>) =>
    get(path, given),
  post: <P extends PathOf<"post">>(path: P, ...[given]: Optional<Request<P, "post">>) =>
    call("post", path, given),
  put: <P extends PathOf<"put">>(path: P, ...[given]: Optional<Request<P, "put">>) =>
    call("put", path, given),
  patch: <P extends PathOf<"patch">>(path: P, ...[given]: Optional<Request<P, "patch">>) =>
    call("patch", path, given),
  delete: <P extends PathOf<"delete">>(path: P, ...[given]: Optional<Request<P, "delete">>) =>
    call("delete", path, given),
  /** Stores an input file for a task that is yet to be created. */
  upload: (file: File) => call("post", "/api/files", { query: { name: file.name }, body: file }),
  /** Text as it comes, such as a log that goes on, until it ends or the signal says so. */
  follow: async <P extends PathOf<"get">>(
    path: P,
    given: Request<P, "get"> & { signal: AbortSignal },
    onText: (piece: string) => void,
  ) => {
    const { body } = await send("get", path, { ...given, isLasting: true });
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    for (let piece = await reader?.read(); piece && !piece.done; piece = await reader?.read()) {
      onText(piece.value);
    }
  },
  /** A file, such as CSV: saved under the name. */
  download: async <P extends PathOf<"get">>(
    name: string,
    path: P,
    ...[given]: Optional<Request<P, "get">>
  ) => {
    const answer = await send("get", path, { ...given, isLasting: true, signal: AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS) });
    const content = await answer.blob().catch(() => null);
    // A proxy can turn an aborted export into one that ends normally.
    if (!content || INCOMPLETE.test(await content.slice(-1000).text())) throw interrupted();
    const link = document.createElement("a");
    // A blob has the console's origin, so it must never have a type that a browser renders.
    link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
    link.download = name;
    link.click();
    URL.revokeObjectURL(link.href);
  },
};
