// A task's input and output files.
import { ApiError } from "./errors.js";
import type { Api } from "./schema.js";
import type { RequestOptions, Transport } from "./transport.js";

/** The name, type and size of a stored file. */
export type TaskFile = Api["TaskFile"];

const MAX_BYTES = 25 * 2 ** 20;
const TRANSFER = { timeoutSeconds: 600 };

export async function upload(
  api: Transport,
  path: string,
  name: string,
  content: unknown,
  options?: RequestOptions,
): Promise<TaskFile> {
  const blob = toBlob(name, content);
  // The API refuses without reading the body, which `fetch` may report as a broken connection.
  if (blob.size > MAX_BYTES) throw new ApiError("too_large", 413, `file ${name} is over 25 MiB`);
  const url = `${path}?name=${encodeURIComponent(name)}`;
  return api.request("POST", url, blob, { ...TRANSFER, ...options });
}

export async function listFiles(
  api: Transport,
  taskId: string,
  kind?: TaskFile["kind"],
): Promise<TaskFile[]> {
  const { items } = await api.request<Api["TaskFiles"]>("GET", route(taskId));
  return items.filter((it) => !kind || it.kind === kind);
}

/** Downloads a file. A name is looked up among the task's files of one kind. */
export async function readFile(
  api: Transport,
  taskId: string,
  kind: TaskFile["kind"],
  file: string | TaskFile,
): Promise<File> {
  if (typeof file === "string") {
    const found = (await listFiles(api, taskId, kind)).find((it) => it.name === file);
    if (!found) throw new ApiError("not_found", 404, `task ${taskId} has no ${kind} file ${file}`);
    file = found;
  }
  const path = `${route(file.task_id ?? taskId)}/${encodeURIComponent(file.id)}`;
  const type = inertType(file.content_type);
  return new File([new Uint8Array(await api.download(path, TRANSFER))], file.name, { type });
}

/** With its own type, an HTML or SVG file could run scripts from an object URL. */
function inertType(declared: string): string {
  const type = /^([\w.+-]+\/[\w.+-]+)\s*(;[^,]*)?$/.exec(declared)?.[1]?.toLowerCase();
  const isInert = type && !/html|[/+]xml$|xsl|script|^multipart|unknown/.test(type);
  return isInert ? type : "application/octet-stream";
}

function route(taskId: string): string {
  return `/api/tasks/${encodeURIComponent(taskId)}/files`;
}

function toBlob(name: string, content: unknown): Blob {
  if (content instanceof Blob) return content;
  if (typeof content === "string") return new Blob([content], { type: "text/plain" });
  if (content instanceof Uint8Array) return new Blob([new Uint8Array(content)]);
  throw new TypeError(`the content of file ${name} must be a string, a Uint8Array or a Blob`);
}
