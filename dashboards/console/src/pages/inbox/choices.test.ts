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
    "mod+enter",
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
  expect(keysOf(other)).toEqual(["mod+enter", "e", "x", "z"]);
});

test("each key does one thing", () => {
  const kinds = ["task", "run", "schedule", "stop", "starved", "stuck"];
  for (const kind of kinds) {
    const keys = keysOf({ ...other, kind });
    expect(new Set(keys).size).toBe(keys.length);
  }
});

test("only supervisors answer questions, and the key that approves never decides for a customer", () => {
  const question = (kind: string) => ({ ...other, kind: "question", question: { kind } }) as InboxItem;
  expect(keysOf(question("question"))).toEqual(["a", "z"]);
  expect(keysOf(question("question"), false)).toEqual(["z"]);
  expect(keysOf(question("approval"))).toEqual(["shift+a", "shift+r", "z"]);
});

function withAnswers(names: string[], decisions: InboxItem["decisions"], objection: string | null = null): InboxItem {
  const answers = names.map((name) => ({ name, label: `Label of ${name}`, objection }));
  return { ...asked("command", decisions), replay_question: { answers } as InboxItem["replay_question"] };
}

test("named answers need Shift, and no comment", () => {
  const changed = withAnswers(["same_work", "other_work", "stop"], ["reject"]);
  expect(keysOf(changed)).toEqual(["shift+i", "shift+n", "shift+c", "z"]);
  const repeats = withAnswers(["use_earlier", "run_again", "stop"], ["approve", "reject", "revise", "delegate"]);
  expect(keysOf(repeats)).toEqual(["shift+u", "shift+a", "shift+c", "d", "z"]);
  expect(choicesOf(repeats, true)[0]).toMatchObject({ wish: "use_earlier", label: "Label of use_earlier", asks: "nothing" });
});

test("an answer that the user cannot give is offered with the reason", () => {
  expect(choicesOf(withAnswers(["run_again"], [], "you created the task"), true)[0]?.objection).toBe("you created the task");
});
