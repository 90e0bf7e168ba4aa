import { expect, onTestFinished, test, vi } from "vitest";
import { api } from "@/api";
import { inboxQuery } from "./inbox";

test("approvals and failed tasks behind 1,500 open questions are listed, each once", async () => {
  const kinds = ["approval", ...Array<string>(1_500).fill("question"), "approval", "task"];
  const waiting = kinds.map((kind, at) => ({ id: String(at), kind }));
  const respond = (_path: string, { query }: { query: { kind?: string; cursor?: string; limit: number } }) => {
    const rest = waiting.slice(Number(query.cursor ?? 0)).filter(({ kind }) => kind === (query.kind ?? kind));
    return Promise.resolve({ items: rest.slice(0, query.limit), next_cursor: rest[query.limit]?.id });
  };
  const get = vi.spyOn(api, "get").mockImplementation(respond as never);
  onTestFinished(() => get.mockRestore());
  const { items } = await inboxQuery(false).queryFn(new AbortController());
  expect(items.filter(({ kind }) => kind !== "question").map(({ id }) => id)).toEqual(["0", "1501", "1502"]);
});
