// Turns transcripts into the messages of `useChat`.
import { readUIMessageStream, type UIMessage, type UIMessageChunk } from "ai";
import type { TaskFile } from "./files.js";
import { MessageChunks } from "./message-chunks.js";
import { hasEnded, type Transcript } from "./transcripts.js";

const SUFFIX = "-message";

/** Returns a user's and an assistant's message for each turn. `fileUrl` locates an input file. */
export async function uiMessages(
  turns: Transcript[],
  fileUrl: (file: TaskFile) => string,
): Promise<UIMessage[]> {
  const messages: UIMessage[] = [];
  for (const turn of turns) {
    const files = turn.files.toSorted((a, b) => Date.parse(a.created_at) - Date.parse(b.created_at));
    const parts: UIMessage["parts"] = files.map((file) => ({
      type: "file",
      filename: file.name,
      mediaType: file.content_type,
      url: fileUrl(file),
    }));
    if (turn.message !== namesOf(files)) parts.push({ type: "text", text: turn.message });
    messages.push({ id: turn.task_id + SUFFIX, role: "user", parts }, await answerOf(turn));
  }
  return messages;
}

/** Returns the id of the task behind a user's message from `uiMessages`. */
export function turnOf(messageId: string): string | undefined {
  return new RegExp(`^([\\da-f-]{36})${SUFFIX}$`).exec(messageId)?.[1];
}

/** The text of a message that has only files, since a task needs a title. */
export function namesOf(files: { name: string }[]): string {
  return files.map((it) => it.name).join(", ");
}

/** Builds a turn's answer from the same chunks as when it was streamed. */
async function answerOf({ task_id, chunks, output }: Transcript): Promise<UIMessage> {
  const builder = new MessageChunks(task_id);
  const stream = new ReadableStream<UIMessageChunk>({
    start(controller) {
      const all = [
        ...builder.of({ type: "status", data: output }),
        ...chunks.flatMap((data) => [...builder.of({ type: "chunk", data })]),
        ...(output.question ? builder.of({ type: "question", data: output.question }) : []),
        ...(hasEnded(output) ? builder.of({ type: "end", data: output }) : []),
      ];
      for (const chunk of all) controller.enqueue(chunk);
      controller.close();
    },
  });
  let message: UIMessage = { id: task_id, role: "assistant", parts: [] };
  for await (const snapshot of readUIMessageStream({ message, stream })) message = snapshot;
  return message;
}
