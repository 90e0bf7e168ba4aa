import { expect, it } from "vitest";
import { readJson, writeJson } from "@/lib/json";
import type { Policy } from "./policy";
import { readPolicy, writePolicy } from "./policy-text";

const textOf = (json: string) => writePolicy({ policy: { definition: readJson(json) } as Policy });

it("an edit keeps every field, with its type and all its digits", () => {
  const json = writeJson({
    tools: ["*", "web/fetch_*", "007"],
    with: { order: "results.get_order | selectattr('id', 'eq', args.order) | last", ids: "[1, 2]" },
    require: "args.note != 'a: b # c'",
    total: { sum: "1", per: "[customer, args.order]", period: "month", time_zone: "Europe/Oslo", max: 0 },
    else: "ask",
    quorum: 2,
    message: "Two\nlines ",
    newer: false,
  }).replace('"max":0', '"max":9007199254740993.25');
  expect(writeJson(readPolicy(textOf(json)).definition)).toBe(json);
});

it("a stored policy is written in reading order", () => {
  expect(textOf('{"else":"deny","tools":["a"],"total":{"max":2,"per":"customer"}}')).toBe(
    "tools: [a]\ntotal:\n  per: customer\n  max: 2\nelse: deny\n",
  );
});

it("a new policy for a tool asks about each of its calls", () => {
  expect(readPolicy(writePolicy({ tool: "web/fetch" })).definition).toEqual({ tools: ["web/fetch"], require: false, else: "ask" });
});
