// Reads the transcripts of a conversation's turns.
import type { Api } from "./schema.js";

/** A turn as its customer saw it. A handler also gets its recorded tool calls. */
export type Transcript = Api["Transcript"];

/** Returns the last `limit` turns, oldest first. */
export async function readTranscripts(
  limit: number,
  read: (cursor?: string) => Promise<Api["Transcripts"]>,
): Promise<Transcript[]> {
  if (!(limit >= 0)) throw new RangeError(`limit must be 0 or more, not ${limit}`);
  const turns: Transcript[] = [];
  let cursor: string | undefined;
  while (turns.length < limit) {
    const page = await read(cursor);
    turns.push(...page.items);
    cursor = page.next_cursor ?? undefined;
    if (!cursor) break;
  }
  return turns.slice(0, limit).reverse();
}

export function hasEnded({ status }: { status: Api["TaskStatus"] }): boolean {
  return ["DONE", "SKIPPED", "FAILED", "CANCELLED"].includes(status);
}
