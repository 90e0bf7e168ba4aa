// A transport for `useChat`.
import {
  asSchema,
  type ChatTransport,
  type UIMessage,
  type UIMessageChunk,
  uiMessageChunkSchema,
} from "ai";
import { type BrowserOptions, openTask } from "./browser.js";
import { MessageChunks, TASK_PART } from "./message-chunks.js";
import type { RemoteTask, StreamEvent, TaskOutput } from "./remote-task.js";
import { sleep } from "./runtime.js";
import { namesOf, turnOf } from "./ui-messages.js";

type SendRequest<Message extends UIMessage> = Parameters<ChatTransport<Message>["sendMessages"]>[0];
type ResumeRequest = Parameters<ChatTransport<UIMessage>["reconnectToStream"]>[0];
type Ids = string | string[] | null | undefined;

export interface ChatOptions<Message extends UIMessage = UIMessage> extends BrowserOptions {
  /**
   * Has your backend create a task for the new message, and returns the task's id. For an edited or
   * regenerated message, `replaces` is the id of the task to replace, and `lastTurn` that of the last
   * task which the page has seen. Pass them to `tasks.create` as `replaces` and `last_turn`.
   */
  send: (
    request: SendRequest<Message> & {
      message: Message;
      text: string;
      files: File[];
      replaces?: string;
      lastTurn?: string;
    },
  ) => Promise<string>;
  /** The id of the last task that the page has loaded. */
  lastTurn?: string;
  /** Returns the ids of the chat's unfinished tasks, oldest first. */
  resume?: (request: ResumeRequest) => Ids | Promise<Ids>;
  /** Downloads the URL of a file part. The default is `fetch`. */
  readFile?: (url: string) => Promise<Response>;
}

// A browser opens six connections to a host, and answering a question needs one of them.
const MAX_STREAMS = 3;

/** Shows each task's stream as one assistant message, whose id is the task's. */
export class DevartChatTransport<Message extends UIMessage = UIMessage> implements ChatTransport<Message> {
  readonly resumeStreamIsReplay = true;
  readonly #tasks = new Map<string, RemoteTask>();
  /** The task of each message that was sent from this page, in order. None if sending failed. */
  readonly #sent = new Map<string, string | undefined>();
  /** The tasks that were followed, and those of them that an edit has removed from the page. */
  readonly #shown = new Set<string>();
  readonly #removed = new Set<string>();
  #streams = 0;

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
    const isAgain = request.trigger === "regenerate-message" || request.messageId !== undefined;
    const replaces = isAgain ? this.#firstTurnFrom(message.id) : undefined;
    if (replaces) {
      // `useChat` has removed their messages, and would append them again at their next chunk.
      const kept = new Set(request.messages.map((it) => it.id));
      for (const id of this.#shown) if (!kept.has(id)) this.#removed.add(id);
    }
    if (!this.#sent.has(message.id)) this.#sent.set(message.id, turnOf(message.id));
    const files = await this.#filesOf(message);
    const texts = message.parts.flatMap((it) => (it.type === "text" ? it.text : []));
    const text = texts.some((it) => it.trim()) ? texts.join("\n") : namesOf(files);
    // Ids are ordered by time, and responses need not be.
    const lastTurn = replaces && [...this.#shown, this.options.lastTurn ?? ""].sort().at(-1);
    const id = await this.options.send({ ...request, message, text, files, replaces, lastTurn: lastTurn || undefined });
    this.#sent.set(message.id, id);
    return this.#follow([id], request.abortSignal);
  }

  async reconnectToStream(request: ResumeRequest): Promise<ReadableStream<UIMessageChunk> | null> {
    if (!this.options.resume) throw new TypeError("DevartChatTransport needs the option resume");
    const ids = [(await this.options.resume(request)) || []].flat();
    return ids.length > 0 ? this.#follow(ids, request.abortSignal) : null;
  }

  /** Returns the task of a message. If sending it failed, that of the next message. */
  #firstTurnFrom(messageId: string): string | undefined {
    const sent = [...this.#sent];
    const start = sent.findIndex(([id]) => id === messageId);
    return start < 0 ? turnOf(messageId) : sent.slice(start).find(([, task]) => task)?.[1];
  }

  async #filesOf(message: Message): Promise<File[]> {
    const files: File[] = [];
    for (const part of message.parts) {
      if (part.type !== "file") continue;
      const name = unusedName(part.filename || `file-${files.length + 1}`, files);
      // An empty URL would fetch the page itself.
      if (!part.url) throw new Error(`could not read ${name}: it has no URL`);
      const response = await (this.options.readFile ?? fetch)(part.url);
      if (!response.ok) throw new Error(`could not read ${name}: status ${response.status}`);
      files.push(new File([await response.blob()], name, { type: part.mediaType }));
    }
    return files;
  }

  #follow(ids: string[], abortSignal?: AbortSignal): ReadableStream<UIMessageChunk> {
    const reading = new AbortController();
    const stop = () => reading.abort();
    if (abortSignal?.aborted) stop();
    abortSignal?.addEventListener("abort", stop);
    for (const id of ids) this.#shown.add(id);
    const chunks = this.#messages(ids, reading.signal);
    return new ReadableStream({
      async pull(controller) {
        const next = await chunks.next();
        if (next.done) controller.close();
        else controller.enqueue(next.value);
      },
      cancel() {
        stop();
        void chunks.return();
      },
    });
  }

  /** Turns run in order, so one stream follows several. Each `start` begins another message. */
  async *#messages(ids: string[], signal: AbortSignal): AsyncGenerator<UIMessageChunk, void> {
    for (const id of ids) {
      if (this.#removed.has(id)) return;
      const chunks = new MessageChunks(id);
      yield { type: "start", messageId: id };
      for await (const event of this.#events(this.task(id), signal)) {
        for (const chunk of chunks.of(event)) {
          if (chunk.type === "reset-step") await requireResetStep();
          if (this.#removed.has(id)) return;
          // An error ends the whole stream.
          if (chunk.type !== "error" || id === ids.at(-1)) yield chunk;
        }
      }
    }
  }

  async *#events(task: RemoteTask, signal: AbortSignal): AsyncGenerator<StreamEvent, void> {
    while (this.#streams >= MAX_STREAMS) {
      const data = await task.output();
      if (data.status !== "TODO") break;
      yield { type: "status", data };
      await sleep(1, signal);
      signal.throwIfAborted();
    }
    this.#streams++;
    try {
      yield* task.stream({ signal });
    } finally {
      this.#streams--;
    }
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

/** Older versions would ignore the chunk, and show both answers. */
async function requireResetStep(): Promise<void> {
  const check = await asSchema(uiMessageChunkSchema).validate?.({ type: "reset-step" });
  if (check?.success) return;
  throw new Error("The answer has changed. Reload the page, or upgrade ai to 7.0.70 or later.");
}
