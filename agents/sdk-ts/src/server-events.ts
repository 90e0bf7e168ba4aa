// Reads the API's server-sent events. `EventSource` cannot send a token.
import { decodeExactly } from "./json.js";
import { backoff, sleep } from "./runtime.js";
import type { RequestOptions, Transport } from "./transport.js";

// The API sends a comment every 15 seconds.
const SILENCE_SECONDS = 45;

/** Yields events until the caller stops. Once connected, it reconnects for as long as it takes. */
export async function* serverEvents(
  api: Transport,
  path: string,
  signal?: AbortSignal,
): AsyncGenerator<{ type: string; data: unknown }> {
  const options: RequestOptions = { signal };
  for (let failures = 0; ; failures++) {
    let fields: Record<string, string> = {};
    for await (const line of lines(await api.open(path, options), signal)) {
      const [, name, value = ""] = /^(event|data|id): ?(.*)/s.exec(line) ?? [];
      if (name) fields[name] = value;
      if (line) continue;
      const { event, data, id } = fields;
      fields = {};
      if (id) options.headers = { "Last-Event-ID": id };
      if (!event || !data) continue;
      failures = 0;
      signal?.throwIfAborted();
      yield { type: event, data: decodeExactly(data) };
    }
    options.retrySeconds = Infinity;
    await sleep(backoff(failures), signal);
  }
}

/** Yields complete lines until the connection closes, breaks or falls silent. */
async function* lines(body: ReadableStream<Uint8Array>, signal?: AbortSignal): AsyncGenerator<string> {
  const [reader, decoder] = [body.getReader(), new TextDecoder()];
  const close = () => void reader.cancel().catch(() => undefined);
  signal?.addEventListener("abort", close);
  try {
    let rest = "";
    while (!signal?.aborted) {
      const timer = setTimeout(close, SILENCE_SECONDS * 1000);
      const read = await reader.read().catch(() => undefined);
      clearTimeout(timer);
      if (!read?.value) return;
      const complete = (rest + decoder.decode(read.value, { stream: true })).split(/\r?\n/);
      rest = complete.pop() ?? "";
      yield* complete;
    }
  } finally {
    signal?.removeEventListener("abort", close);
    close();
  }
}
