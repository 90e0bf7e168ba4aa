import { expect, onTestFinished, test, vi } from "vitest";
import { api } from "@/api";
import { approvalQuery, inboxQuery } from "./inbox";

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

test("one approval is found among the others, also if it is snoozed", async () => {
  const [first, second, snoozed] = ["0193-7fff-ffff-ffffffffffff", "0193-8000-0000-000000000000", "0194-7000-8000-000000000001"].map(
    (end) => `01900000-${end}`,
  ) as [string, string, string];
  const respond = (_path: string, { query }: { query: { cursor: string; limit: number; snoozed: boolean } }) => {
    const ids = (query.snoozed ? [snoozed] : [first, second]).filter((id) => id > query.cursor);
    return Promise.resolve({ items: ids.slice(0, query.limit).map((id) => ({ id })) });
  };
  const get = vi.spyOn(api, "get").mockImplementation(respond as never);
  onTestFinished(() => get.mockRestore());
  const find = (id: string) => approvalQuery(id).queryFn(new AbortController());
  for (const id of [first, second, snoozed]) expect(await find(id)).toEqual({ id });
  expect(await find("01900000-0193-7000-8000-000000000005")).toBeNull();
});
