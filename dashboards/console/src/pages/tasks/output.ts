import { createParser } from "eventsource-parser";
import { isObject, readJson } from "@/lib/json";

/** What a task has streamed. */
export interface Streamed {
  /** Plain text chunks, and the text deltas of the AI SDK's format. */
  text: string;
  /** All other chunks as JSON, one per line. */
  others: string;
  /** The stored chunks have arrived. */
  isCaughtUp: boolean;
  hasEnded: boolean;
}

/** Returns a function that takes the next piece of an event stream, and returns the output so far. */
export function outputReader(): (piece: string) => Streamed {
  const output: Streamed = { text: "", others: "", isCaughtUp: false, hasEnded: false };
  const parser = createParser({
    onEvent: ({ event, data }) => {
      if (event === "status") output.isCaughtUp = true;
      if (event === "end") output.hasEnded = true;
      if (event === "reset") output.text = output.others = "";
      if (event !== "chunk") return;
      const chunk = readJson(data);
      const type = isObject(chunk) && chunk.type;
      const text = isObject(chunk) && type === "text-delta" ? chunk.delta : chunk;
      if (type === "text-start" && output.text) output.text += "\n\n";
      if (typeof text === "string") output.text += text;
      else output.others += `${data}\n`;
    },
  });
  return (piece) => {
    parser.feed(piece);
    return { ...output };
  };
}
