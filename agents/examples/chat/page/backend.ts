import type { UIMessage } from "ai";
import { DevartChatTransport } from "devart/ai-sdk";
import type { listTurns } from "../turns.js";

type Turn = Awaited<ReturnType<typeof listTurns>>[number];

/** Loads a chat's earlier turns, and returns the options of `useChat`. */
export async function loadChat(id: string) {
  const path = `/chats/${encodeURIComponent(id)}`;
  const { apiUrl, turns } = await request<{ apiUrl: string; turns: Turn[] }>("GET", path);
  const transport = new DevartChatTransport({
    apiUrl,
    send({ text, files }) {
      const form = new FormData();
      form.set("text", text);
      for (const file of files) form.append("file", file);
      return request("POST", path, form);
    },
    token: (taskId) => request("POST", `/turns/${taskId}/token`),
    resume: () => turns.find(isUnfinished)?.id,
  });
  return { id, transport, messages: turns.flatMap(toMessages) };
}

async function request<T>(method: string, path: string, body?: FormData): Promise<T> {
  const response = await fetch(path, { method, body });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

function isUnfinished({ status }: Turn): boolean {
  return !["DONE", "SKIPPED", "FAILED", "CANCELLED"].includes(status);
}

function toMessages({ id, status, result, message, files }: Turn): UIMessage[] {
  const attachments = files
    .filter((it) => it.kind === "input")
    .map((it) => ({ type: "file" as const, filename: it.name, mediaType: it.content_type, url: "" }));
  const output = { task_id: id, status, files: files.filter((it) => it.kind === "output") };
  const answer: UIMessage["parts"] = [{ type: "data-devart", data: output }];
  if (typeof result === "string") answer.push({ type: "text", text: result });
  return [
    { id: `${id}-message`, role: "user", parts: [...attachments, { type: "text", text: message }] },
    { id, role: "assistant", parts: answer },
  ];
}
