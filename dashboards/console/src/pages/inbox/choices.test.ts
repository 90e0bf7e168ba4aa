import { expect, test } from "vitest";
import type { InboxItem } from "@/ui/waiting";
import { choicesOf } from "./choices";

const other: InboxItem = { id: "1", kind: "task", decisions: [], votes: 0, lacks_approvers: false };

function asked(subject: string, decisions: InboxItem["decisions"], detail: unknown = null): InboxItem {
  const approval = { subject, detail } as InboxItem["approval"];
  return { ...other, kind: "approval", approval, decisions };
}

const keysOf = (item: InboxItem, isSupervisor = true) =>
  choicesOf(item, isSupervisor).map((choice) => choice.keys);

test("an approval offers what the API lets this person decide", () => {
  expect(keysOf(asked("command", ["approve", "reject", "revise", "delegate"]))).toEqual([
    "a",
    "r",
    "e",
    "d",
    "z",
  ]);
  expect(keysOf(asked("command", []))).toEqual(["z"]);
});

test("what people asked for themselves they can withdraw", () => {
  expect(choicesOf(asked("command", ["reject"]), true)[0]?.label).toBe("Withdraw");
});

test("a step that began before can be said to have happened", () => {
  const all: InboxItem["decisions"] = ["approve", "reject", "revise", "delegate"];
  expect(keysOf(asked("step", all, { tries: 1 }))).toContain("h");
  expect(keysOf(asked("step", all, { tries: 0 }))).not.toContain("h");
});

test("whoever only looks can put off, and nothing else", () => {
  expect(keysOf(other, false)).toEqual(["z"]);
  expect(keysOf(other)).toEqual(["a", "e", "x", "z"]);
});

test("each key does one thing", () => {
  const kinds = ["task", "run", "schedule", "stop", "starved", "stuck"];
  for (const kind of kinds) {
    const keys = keysOf({ ...other, kind });
    expect(new Set(keys).size).toBe(keys.length);
  }
});

test("a possible repeat has its own keys, and no comment to type", () => {
  const item = asked("command", ["approve", "reject", "revise", "delegate"], { repeats: ["1"] });
  expect(keysOf(item)).toEqual(["u", "shift+a", "d", "z"]);
  expect(choicesOf(item, true)[0]).toMatchObject({ label: "Use the earlier result", asks: "nothing" });
  expect(keysOf({ ...item, decisions: [] })).toEqual(["z"]);
});

test("only supervisors answer questions, and the key that approves never decides for a customer", () => {
  const question = (kind: string) => ({ ...other, kind: "question", question: { kind } }) as InboxItem;
  expect(keysOf(question("question"))).toEqual(["a", "z"]);
  expect(keysOf(question("question"), false)).toEqual(["z"]);
  expect(keysOf(question("approval"))).toEqual(["shift+a", "shift+r", "z"]);
});

test("an earlier call that did not succeed has no result to use, if the guard gives a reason", () => {
  const first = (reason: string | undefined, earlier?: "succeeded" | "failed") =>
    choicesOf(asked("command", ["approve", "reject"], { repeats: ["1"], reason }), true, earlier)[0]?.wish;
  expect(first("failed", "failed")).toBe("tookEffect");
  expect(first("earlier_turn")).toBe("tookEffect");
  expect(first("restarted", "succeeded")).toBe("reuse");
  expect(first(undefined, "failed")).toBe("reuse");
});

test("a changed attempt has two answers, and no key of another request gives one", () => {
  const item = asked("command", ["approve", "reject", "delegate"], { changed: [{ kind: "field" }] });
  expect(choicesOf(item, true).map(({ wish }) => wish)).toEqual(["sameWork", "otherWork", "delegate", "snooze"]);
  expect(keysOf(item)).toEqual(["shift+i", "shift+n", "d", "z"]);
});
