// A customer's message and its files, in a prompt.
import type { ModelMessage, UserContent } from "ai";
import type { TaskFile } from "./files.js";
import { storable } from "./json.js";
import type { Task } from "./task.js";

type UserPart = Exclude<UserContent, string>[number];
type InputFile = TaskFile & { is_shown?: boolean };

// A file that a provider refuses would fail every later turn too.
const MEDIA = /^(image\/(png|jpeg|gif|webp)|application\/pdf)$/;
const TEXT = /^(text\/.*|application\/(.*\+)?(json|xml))$/;
const MAX_FILE_BYTES = { media: 16 * 2 ** 20, text: 256 * 1024 };

/** Files that do not fit the limits are only named. */
export async function userMessage(task: Task, text: string, files: InputFile[]): Promise<ModelMessage> {
  const room = { ...MAX_FILE_BYTES };
  const content: UserPart[] = [];
  for (const file of files) content.push(await attachment(task, file, room));
  return { role: "user", content: [...content, { type: "text", text }] };
}

async function attachment(task: Task, file: InputFile, room: typeof MAX_FILE_BYTES): Promise<UserPart> {
  const mediaType = file.content_type.replace(/\s*;.*/s, "").toLowerCase();
  const kind = MEDIA.test(mediaType) ? "media" : TEXT.test(mediaType) ? "text" : undefined;
  if (!kind || file.is_shown === false || file.size === 0 || file.size > room[kind]) {
    const text = `[The file ${file.name} (${mediaType}, ${file.size} bytes) is attached, but not shown.]`;
    return { type: "text", text };
  }
  room[kind] -= file.size;
  const content = await task.readFile(file);
  if (kind === "text") return { type: "text", text: `[File ${file.name}]\n${storable(await content.text())}` };
  return { type: "file", mediaType, filename: file.name, data: new Uint8Array(await content.arrayBuffer()) };
}
