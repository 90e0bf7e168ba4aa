// The entry point `devart/ai-sdk`: a transport for `useChat`. It needs the package `ai`.
import {
  asSchema,
  type ChatTransport,
  type UIMessage,
  type UIMessageChunk,
  uiMessageChunkSchema,
} from "ai";
import { type BrowserOptions, openTask } from "./browser.js";
import { MessageChunks, TASK_PART } from "./message-chunks.js";
import type { RemoteTask, TaskOutput } from "./remote-task.js";

type SendRequest<Message extends UIMessage> = Parameters<ChatTransport<Message>["sendMessages"]>[0];
type ResumeRequest = Parameters<ChatTransport<UIMessage>["reconnectToStream"]>[0];
type MaybeId = string | null | undefined;

export interface ChatOptions<Message extends UIMessage = UIMessage> extends BrowserOptions {
  /** Has your backend create a task for the new message, and returns the task's id. */
  send: (request: SendRequest<Message> & { message: Message; text: string; files: File[] }) => Promise<string>;
  /** Returns the id of the chat's last task, if its answer is still to be shown. */
  resume?: (request: ResumeRequest) => MaybeId | Promise<MaybeId>;
}

/** Shows each task's stream as one assistant message, whose id is the task's. */
export class DevartChatTransport<Message extends UIMessage = UIMessage> implements ChatTransport<Message> {
  readonly resumeStreamIsReplay = true;
  readonly #tasks = new Map<string, RemoteTask>();

  constructor(private readonly options: ChatOptions<Message>) {}

  /** Returns a message's task, to answer its question, cancel it or download its files. */
  task(id: string): RemoteTask {
    const task = this.#tasks.get(id) ?? openTask(id, this.options);
    this.#tasks.set(id, task);
    return task;
  }

  async sendMessages(request: SendRequest<Message>): Promise<ReadableStream<UIMessageChunk>> {
    const message = request.messages.at(-1);
    if (message?.role !== "user") {
      throw new Error("a turn needs a user's message: answer questions with task(id).answer()");
    }
    const [texts, files]: [string[], File[]] = [[], []];
    for (const part of message.parts) {
      if (part.type === "text") texts.push(part.text);
      if (part.type !== "file") continue;
      const name = unusedName(part.filename || `file-${files.length + 1}`, files);
      const response = await fetch(part.url);
      if (!response.ok) throw new Error(`could not read ${name}: status ${response.status}`);
      files.push(new File([await response.blob()], name, { type: part.mediaType }));
    }
    // A task needs a title, so a message of files alone gets their names.
    const text = texts.some((it) => it.trim()) ? texts.join("\n") : files.map((it) => it.name).join(", ");
    const id = await this.options.send({ ...request, message, text, files });
    return this.#follow(id, request.abortSignal);
  }

  async reconnectToStream(request: ResumeRequest): Promise<ReadableStream<UIMessageChunk> | null> {
    if (!this.options.resume) throw new TypeError("DevartChatTransport needs the option resume");
    const id = await this.options.resume(request);
    return id ? this.#follow(id, request.abortSignal) : null;
  }

  #follow(id: string, abortSignal?: AbortSignal): ReadableStream<UIMessageChunk> {
    const reading = new AbortController();
    const stop = () => reading.abort();
    if (abortSignal?.aborted) stop();
    abortSignal?.addEventListener("abort", stop);
    const chunks = messageOf(this.task(id), reading.signal);
    return new ReadableStream({
      async pull(controller) {
        const next = await chunks.next();
        if (next.done) controller.close();
        else controller.enqueue(next.value);
      },
      cancel: stop,
    });
  }
}

/** Returns the status, open question and output files of the task behind an assistant message. */
export function taskOutput(message: UIMessage | undefined): TaskOutput | undefined {
  const part = message?.parts.find((it) => it.type === TASK_PART);
  return (part as { data: TaskOutput } | undefined)?.data;
}

/** Numbers a repeated name: `image.png`, `image-2.png`. */
function unusedName(wanted: string, files: File[]): string {
  let name = wanted;
  for (let count = 2; files.some((it) => it.name === name); count++) {
    name = wanted.replace(/(?<=.)(\.[^.]*)?$/s, `-${count}$&`);
  }
  return name;
}

async function* messageOf(task: RemoteTask, signal: AbortSignal): AsyncGenerator<UIMessageChunk, void> {
  const chunks = new MessageChunks(task.id);
  yield { type: "start", messageId: task.id };
  for await (const event of task.stream({ signal })) {
    for (const chunk of chunks.of(event)) {
      if (chunk.type === "reset-step") await requireResetStep();
      yield chunk;
    }
  }
}

/** Older versions would ignore the chunk, and show both answers. */
async function requireResetStep(): Promise<void> {
  const check = await asSchema(uiMessageChunkSchema).validate?.({ type: "reset-step" });
  if (check?.success) return;
  throw new Error("The answer has changed. Reload the page, or upgrade ai to 7.0.70 or later.");
}
