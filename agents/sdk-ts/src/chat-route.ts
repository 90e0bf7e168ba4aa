// The route of an application's backend that `openChat` talks to.
import type { CreateOptions, Devart } from "./application.js";
import { ApiError, hasStatus } from "./errors.js";
import { encode, sha256 } from "./json.js";
import type { TaskHandle } from "./task-handle.js";

/** The options of each new turn, and whose conversation it is. */
export interface ChatRouteOptions
  extends Omit<CreateOptions, "files" | "key" | "replaces" | "last_turn" | "description"> {
  /** From your own sign-in. devart does not know who is at the browser. */
  customer: string;
  conversation: string;
  /** The API's address, as the browser reaches it. The default is the client's own. */
  apiUrl?: string;
  /** Your site, such as `https://shop.example`. Connecting an account needs it, except on localhost. */
  origin?: string;
}

/** The field `message` of a new turn's form. It is JSON, because a form changes line breaks. */
export interface ChatMessage {
  id: string;
  text: string;
  replaces?: string;
  lastTurn?: string;
}

export async function serveChat(devart: Devart, request: Request, options: ChatRouteOptions): Promise<Response> {
  if (!options.customer || !options.conversation) throw new TypeError("a chat needs customer and conversation");
  try {
    const response = await respond(devart, request, options);
    response.headers.set("Cache-Control", "no-store");
    return response;
  } catch (error) {
    if (hasStatus(error, 400, 404, 409, 413, 422)) return new Response(error.detail, { status: error.status });
    throw error;
  }
}

async function respond(
  { tasks, connections }: Devart,
  request: Request,
  { apiUrl, origin, ...options }: ChatRouteOptions,
): Promise<Response> {
  const { customer, conversation } = options;
  const query = new URL(request.url).searchParams;
  const taskId = query.get("task");
  const ownTask = async () => {
    const task = /^[\da-f-]{36}$/.test(taskId ?? "") ? await tasks.get(taskId ?? "") : undefined;
    if (task?.record.customer === customer && task.record.conversation === conversation) return task;
    throw new ApiError("not_found", 404, "the chat has no such turn");
  };
  if (request.method === "GET") {
    const [server, consent] = [query.get("connect"), query.get("tool_consent")];
    if (consent !== null) {
      const name = await connections.confirm(consent, { customer });
      return new Response(`Your ${name} account is connected. You can close this tab.`);
    }
    if (server !== null) {
      const Location = await connections.authorize(server, { customer, returnUrl: ownUrl(request, origin) });
      return new Response(null, { status: 303, headers: { Location } });
    }
    if (taskId !== null) return download(await ownTask(), query.get("file"));
    const turns = await tasks.transcripts({ customer, conversation });
    // `Response.json` refuses a `bigint`.
    return new Response(encode({ apiUrl, turns }), { headers: { "Content-Type": "application/json" } });
  }
  if (request.method !== "POST") return new Response(null, { status: 405, headers: { Allow: "GET, POST" } });
  if (taskId !== null) return Response.json(await (await ownTask()).accessToken());
  const { id, text, replaces, lastTurn, files } = await readMessage(request);
  // Sending a message again after a lost response returns the same turn.
  const key = await sha256(JSON.stringify([conversation, id, text, replaces, files.map((it) => [it.name, it.size])]));
  const task = await tasks.create(text, { ...options, files, replaces, key, last_turn: lastTurn });
  return Response.json(task.id);
}

/** A forged Host header must not send another person's consent to its sender. */
function ownUrl(request: Request, origin: string | undefined): string {
  const asked = new URL(request.url);
  if (!origin && !["localhost", "127.0.0.1", "[::1]"].includes(asked.hostname)) {
    throw new TypeError("connecting an account needs the option origin of serveChat");
  }
  asked.searchParams.delete("connect");
  return Object.assign(new URL(origin ?? asked.origin), { pathname: asked.pathname, search: asked.search }).href;
}

async function readMessage(request: Request): Promise<ChatMessage & { files: File[] }> {
  try {
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- the SDK has no dependencies
    const form = await request.formData();
    const { id, text, replaces, lastTurn } = JSON.parse(form.get("message") as string) as ChatMessage;
    return { id, text, replaces, lastTurn, files: form.getAll("file").filter((it) => it instanceof File) };
  } catch {
    throw new ApiError("malformed_request", 400, "the request must be a form with the field message");
  }
}

async function download(task: TaskHandle, fileId: string | null): Promise<Response> {
  const found = (await task.files()).find((it) => it.id === fileId);
  if (!found) throw new ApiError("not_found", 404, "the turn has no such file");
  const file = await task.readFile(found);
  // An image element shows a download too, and no file becomes a page of the application's origin.
  const name = encodeURIComponent(file.name).replace(/['()*]/g, (it) => `%${it.charCodeAt(0).toString(16)}`);
  const headers = {
    "Content-Type": file.type,
    "Content-Disposition": `attachment; filename*=UTF-8''${name}`,
    "X-Content-Type-Options": "nosniff",
  };
  return new Response(file, { headers });
}
