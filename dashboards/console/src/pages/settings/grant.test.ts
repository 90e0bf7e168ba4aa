import { expect, test } from "vitest";
import { standing } from "./grant";

const now = Date.parse("2026-12-24T12:00:00Z");
const grant = {
  granted_at: "2026-12-23T12:00:00Z",
  ended_at: null,
  expires_at: "2026-12-25T12:00:00Z",
  uses: 1,
  max_uses: 2,
};

test.each([
  ["Active", {}],
  ["Awaiting approval", { granted_at: null }],
  ["Used up", { uses: 2 }],
  ["Expired", { expires_at: "2026-12-24T11:00:00Z" }],
  ["Expired", { granted_at: null, expires_at: "2026-12-24T11:00:00Z" }],
  ["Revoked", { ended_at: "2026-12-24T11:00:00Z" }],
])("a standing approval: %s", (word, changes) => {
  const found = standing({ ...grant, ...changes }, now);
  expect(found.word).toBe(word);
  expect(found.isOpen).toBe(["Active", "Awaiting approval"].includes(word));
});
