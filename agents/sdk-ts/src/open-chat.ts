// The page's side of a backend route that calls `Devart.serveChat`.
import type { UIMessage } from "ai";
import type { ChatMessage } from "./chat-route.js";
import { DevartChatTransport } from "./chat-transport.js";
import { decodeExactly } from "./json.js";
import { hasEnded, type Transcript } from "./transcripts.js";
import { uiMessages } from "./ui-messages.js";

/**
 * Loads a conversation from your backend's route, and returns the options of `useChat`.
 * `init` is added to each request, for example for a header. `connectUrl` returns the link at which the
 * customer connects the account that a question asks for.
 */
export async function openChat(
  url: string,
  init: RequestInit = {},
): Promise<{
  id: string;
  messages: UIMessage[];
  transport: DevartChatTransport;
  resume: true;
  connectUrl: (server: string) => string;
}> {
  const at = (query: Record<string, string>) =>
    `${url}${url.includes("?") ? "&" : "?"}${String(new URLSearchParams(query))}`;
  const request = async <T>(url: string, method: string, body?: FormData) => {
    const response = await fetch(url, { ...init, method, body });
    if (!response.ok) throw new Error((await response.text()) || `status ${response.status} from ${url}`);
    return decodeExactly(await response.text()) as T;
  };
  const load = () => request<{ apiUrl: string; turns: Transcript[] }>(url, "GET");
  const { apiUrl, turns } = await load();
  const [loaded, sent] = [new Set(turns.map((it) => it.task_id)), new Set<string>()];
  /** Another tab's turn can precede one that this page has sent. Returns the turn before such a gap. */
  const lastBeforeGap = async (replaces: string) => {
    const ids = (await load()).turns.map((it) => it.task_id);
    const rest = ids.includes(replaces) ? ids.slice(ids.indexOf(replaces)) : [];
    return rest[rest.findIndex((id) => !loaded.has(id) && !sent.has(id)) - 1];
  };
  const transport = new DevartChatTransport({
    apiUrl,
    lastTurn: turns.at(-1)?.task_id,
    async send({ message, text, files, replaces, lastTurn }) {
      if (replaces && replaces !== lastTurn && sent.size > 0) lastTurn = (await lastBeforeGap(replaces)) ?? lastTurn;
      const form = new FormData();
      form.set("message", JSON.stringify({ id: message.id, text, replaces, lastTurn } satisfies ChatMessage));
      for (const file of files) form.append("file", file);
      const id = await request<string>(url, "POST", form);
      sent.add(id);
      return id;
    },
    token: (task) => request(at({ task }), "POST"),
    resume: () => turns.filter((it) => !hasEnded(it.output)).map((it) => it.task_id),
    readFile: (fileUrl) => fetch(fileUrl, fileUrl.startsWith(at({})) ? init : {}),
  });
  const messages = await uiMessages(turns, (file) => at({ task: file.task_id ?? "", file: file.id }));
  return { id: url, messages, transport, resume: true, connectUrl: (connect) => at({ connect }) };
}
